/** Keeps a copy of the archive in a target, whose failures never stop the archiver. */
package io.conclave.ctl.archive.copy;
