/** Reads and writes the files of {@code dump} and {@code load}: mappings from keys to values. */
package io.conclave.ctl.keyfile;
