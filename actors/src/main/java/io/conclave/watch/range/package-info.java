/**
 * The watches of v3, each a position in the change history. Start at {@code WatchStream}, the
 * watches of one client. It is pure, and may use the pure packages of the key space.
 */
package io.conclave.watch.range;
