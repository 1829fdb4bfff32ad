/**
 * Runs and stores the state machine: {@code KeySpaceActor} applies committed entries and publishes
 * each new tree, and the codecs encode commands and snapshots. It may use its subpackages, {@code
 * raft} and {@code watch}, but not {@code member}.
 */
package io.conclave.keyspace;
