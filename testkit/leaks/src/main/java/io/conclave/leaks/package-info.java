/** Checks the tests of all modules that use Netty for leaked buffers. */
package io.conclave.leaks;
