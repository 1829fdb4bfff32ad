/** The names and the contents of an archive's files. */
package io.conclave.ctl.archive.format;
