/** Flags, output and exit codes. Start at {@code V3Command}. It may use no particular command. */
package io.conclave.ctl.v3.command;
