package io.conclave.watch;

import io.conclave.keyspace.key.KeyPath;

/**
 * The parameters of a v2 watch (spec v2-keys §13).
 *
 * @param waitIndex the first index of interest, unsigned; 0 for "from now on"
 * @param recursive whether keys below {@code key} match too
 * @param hidden whether hidden keys below it, whose names begin with an underscore, match too
 * @param stream whether to keep delivering after the first event
 */
public record WatchQuery(
    KeyPath key, boolean recursive, boolean hidden, boolean stream, long waitIndex) {}
