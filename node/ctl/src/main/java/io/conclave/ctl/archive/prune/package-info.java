/** Records the retention of an archive or its copy, and deletes what has expired. */
package io.conclave.ctl.archive.prune;
