/**
 * The Pekko Persistence plugins, and the actor that stores a member's log and snapshots with them.
 * Start at {@code RaftJournal}. It may use its subpackages and the module {@code actors}.
 */
package io.conclave.persistence;
