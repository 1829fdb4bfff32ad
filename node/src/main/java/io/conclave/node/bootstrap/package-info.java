/**
 * Determines a member's identity, cluster and address before Raft starts: it founds, joins,
 * restores, takes over from etcd or rejoins. Start at {@code Bootstrap}. It may use {@code
 * node.directory}, {@code node.flags}, {@code etcd} and the lower modules.
 */
package io.conclave.node.bootstrap;
