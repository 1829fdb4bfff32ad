/**
 * Reads an archive or its copy, also while it is written. A reader chooses by names and fetches
 * lazily, so only a file of its moment can make it fail.
 */
package io.conclave.ctl.archive.read;
