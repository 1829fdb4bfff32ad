package io.conclave.keyspace.key;

import static io.conclave.base.Require.require;

/**
 * The v3 create revision, mod revision and version of a key. The revisions differ from the v2
 * indexes in two cases. A v2 set of an existing key creates a new node for v2, but modifies the key
 * for v3. And each change of a transaction takes its own index, while all have the first index as
 * their revision.
 *
 * @param version how often the key was written since it was created
 */
public record Revisions(long created, long modified, long version) {
  public Revisions {
    require(
        created >= 0 && created <= modified && version >= 1,
        "invalid revisions: version %d, created at %d, modified at %d",
        version,
        created,
        modified);
  }

  public static Revisions first(long revision) {
    return new Revisions(revision, revision, 1);
  }

  /** Returns the revisions after another write at {@code revision}. */
  public Revisions next(long revision) {
    return new Revisions(created, revision, version + 1);
  }

  /** Whether these revisions can be derived from the indexes, and so need not be stored. */
  public boolean areIndexes(long createdIndex, long modifiedIndex) {
    return version == 1 && created == createdIndex && modified == modifiedIndex;
  }
}
