/** The journal's LevelDB segments. Start at {@code SegmentedLog}. It may use {@code disk}. */
package io.conclave.persistence.journal;
