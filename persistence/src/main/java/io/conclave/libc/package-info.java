/** Calls of the C library, for the server and the command line. */
package io.conclave.libc;
