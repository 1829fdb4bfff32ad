/**
 * Spreads the status of the members through Pekko Cluster and Distributed Data, and makes Pekko
 * Cluster follow Raft, which alone decides the membership. Start at {@code ClusterLink}; readers
 * use {@code StatusBoard}. It may use {@code member} and {@code metrics}; no other package of this
 * module uses it.
 */
package io.conclave.cluster;
