/**
 * Gives a command of conclavectl access to its process: the standard streams and variables ({@code
 * Console}), the exit status, signals and child processes. It may use only {@code base}.
 */
package io.conclave.ctl.process;
