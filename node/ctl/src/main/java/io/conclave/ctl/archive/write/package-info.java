/** Adds files to the archiver's own directory, and merges them. */
package io.conclave.ctl.archive.write;
