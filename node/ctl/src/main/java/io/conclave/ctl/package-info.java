/**
 * Implements conclavectl, the command-line client. Start at {@code Conclavectl}, which passes a
 * command to {@code ctl.v2}, {@code ctl.v3} or {@code ctl.operator}. It may use only classes that
 * need no Pekko, so that it starts fast.
 */
package io.conclave.ctl;
