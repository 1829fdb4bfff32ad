/**
 * Makes Pekko Cluster follow Raft, which alone decides the membership. Start at {@code
 * ClusterLink}. It may use {@code member}; no other package of this module uses it.
 */
package io.conclave.cluster;
