/**
 * Implements conclavectl, the command-line client. Start at {@code Conclavectl}; {@code Command}
 * and {@code Option} define the syntax of the v2 commands, and {@code ApiChoice} passes others to
 * {@code ctl.v3}. It may use only classes that need no Pekko, so that it starts fast.
 */
package io.conclave.ctl;
