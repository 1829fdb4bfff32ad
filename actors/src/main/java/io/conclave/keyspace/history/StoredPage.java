package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.util.List;

/**
 * A page of the history as a snapshot stores it, without its large values and bulk removals.
 *
 * @param first its first revision
 * @param revisions a bit set of its revisions, counted from {@code first}, lowest bit first
 * @param lastIndex the last store index that its last revision took
 * @param blob its encoded changes
 * @param replacedLargeBytes the size of the large values that the changes in the blob replaced
 * @param deleted the keys that the changes in the blob deleted
 * @param removalRevisions the revision of each bulk removal
 */
public record StoredPage(
    long first,
    Bytes revisions,
    long lastIndex,
    Value blob,
    long replacedLargeBytes,
    Bytes deleted,
    List<Long> removalRevisions) {}
