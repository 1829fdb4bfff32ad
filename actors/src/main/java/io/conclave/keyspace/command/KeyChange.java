package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import java.util.Optional;

/**
 * One change of one key, as a v3 watch reports it.
 *
 * @param revision the revision at which the change was made
 * @param now the key after the change; empty if it was deleted
 * @param previous the key before the change; empty if it was created, or if previous values were
 *     not requested
 */
public record KeyChange(
    Bytes key, long revision, Optional<KeyValue> now, Optional<KeyValue> previous) {}
