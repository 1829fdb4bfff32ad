/**
 * The types that the test's class loader and the server's class loader share. They use only the
 * JDK. This package is internal, and may change in any release.
 */
package io.conclave.junit.bridge;
