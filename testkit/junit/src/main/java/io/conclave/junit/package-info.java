/**
 * Runs Conclave, a replacement for etcd, inside a test. {@link io.conclave.junit.ConclaveExtension}
 * is the JUnit 5 extension, and {@link io.conclave.junit.ConclaveCluster} is the same cluster
 * without JUnit.
 *
 * <p>This package uses only the JDK, JUnit and {@code io.conclave.junit.bridge}. The server and its
 * libraries are in a class loader of their own.
 */
package io.conclave.junit;
