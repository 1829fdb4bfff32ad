/**
 * The encodings that etcd's files are built from: bbolt databases and protobuf messages. This
 * package does not know what etcd stores in them.
 */
package io.conclave.etcd.format;
