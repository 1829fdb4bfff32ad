/**
 * A member's data directory: its layout, its lock, and the small files beside the journal. Start at
 * {@code DataDirectory}. It may use {@code node.flags}, {@code etcd} and the lower modules.
 */
package io.conclave.node.directory;
