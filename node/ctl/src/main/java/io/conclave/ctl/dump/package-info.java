/**
 * The work of {@code conclavectl dump} and {@code conclavectl load}, apart from their flags and
 * their file formats. A load is a {@link io.conclave.ctl.history.Plan}, as an undo is. {@code
 * DumpAndLoadTest} in the testkit tests it.
 */
package io.conclave.ctl.dump;
