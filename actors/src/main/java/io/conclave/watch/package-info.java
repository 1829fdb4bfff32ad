/**
 * Serves the watches of v1 and v2. Start at the actor {@code WatcherHub}, to which the key space
 * sends events through {@code WatchFeed}. It may use the pure packages of the key space.
 */
package io.conclave.watch;
