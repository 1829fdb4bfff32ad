/**
 * Reads and writes etcd's data directories, for moving in and back. Start at {@code EtcdDirectory}
 * and {@code EtcdWriter}. It may use the key space and {@code persistence}, but not {@code node}.
 */
package io.conclave.etcd;
