/**
 * Stores a member's log and snapshots with Pekko Persistence: a journal of LevelDB segments, and
 * checksummed snapshot files. Start at the actor {@code RaftJournal}; {@code Backup} reads and
 * writes backups. It may use the module {@code actors}.
 */
package io.conclave.persistence;
