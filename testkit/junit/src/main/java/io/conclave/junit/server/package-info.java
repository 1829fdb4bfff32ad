/**
 * The part of the kit that runs in the server's class loader; {@code MemberFactory} is its entry
 * class. It may use the server's modules and {@code io.conclave.junit.bridge}. This package is
 * internal, and the test's class loader cannot link its classes.
 */
package io.conclave.junit.server;
