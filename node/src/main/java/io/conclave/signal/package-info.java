/** POSIX signals, for the server and the command line. */
package io.conclave.signal;
