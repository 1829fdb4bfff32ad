/** Snapshots. Start at {@code SnapshotDirectory}. It may use {@code disk} and {@code values}. */
package io.conclave.persistence.snapshot;
