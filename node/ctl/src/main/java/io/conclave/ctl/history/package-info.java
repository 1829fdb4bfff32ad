/**
 * The work of {@code conclavectl history} and {@code conclavectl undo}, apart from their flags.
 * {@link io.conclave.ctl.history.ChangeListing} prints changes. {@link
 * io.conclave.ctl.history.Undo} makes a plan, asks, and carries it out. Both reach the cluster only
 * through {@link io.conclave.ctl.history.Store}, and use no Pekko.
 */
package io.conclave.ctl.history;
