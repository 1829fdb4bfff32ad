/**
 * Serves the watches of v1 and v2. The key space appends events to one shared {@code EventLog}
 * through {@code WatchFeed}, and each watch is a {@code WatchCursor} into that log. Start at the
 * actor {@code WatcherHub}, which registers and wakes the cursors. This package may use the pure
 * packages of the key space.
 */
package io.conclave.watch;
