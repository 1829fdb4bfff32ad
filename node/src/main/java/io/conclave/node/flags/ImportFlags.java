package io.conclave.node.flags;

import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The flags that decide how etcd's data is imported.
 *
 * @param dropV2Data whether the v2 keys and users are left out
 * @param dropV3Data whether the v3 keys, leases and users are left out
 * @param onConflict {@code v2} or {@code v3}: the store that wins where the two differ
 * @param bumpRevision whether revisions and indexes jump instead of continuing
 * @param distance the number that {@code --bump-revision} has; "1" means true, as in Go
 */
public record ImportFlags(
    boolean dropV2Data,
    boolean dropV3Data,
    Optional<String> onConflict,
    boolean bumpRevision,
    OptionalLong distance) {
  public ImportFlags(
      boolean dropV2Data, boolean dropV3Data, Optional<String> onConflict, boolean bumpRevision) {
    this(dropV2Data, dropV3Data, onConflict, bumpRevision, OptionalLong.empty());
  }

  static ImportFlags of(FlagValues values) throws StartRefused {
    String bump = values.text(Flag.BUMP_REVISION);
    OptionalLong distance =
        bump.matches("[0-9]+") && !bump.equals("1")
            ? OptionalLong.of(Long.parseLong(bump))
            : OptionalLong.empty();
    var flags =
        new ImportFlags(
            values.isOn(Flag.DROP_V2_DATA),
            values.isOn(Flag.DROP_V3_DATA),
            Optional.of(values.text(Flag.ON_CONFLICT)).filter(store -> !store.equals("refuse")),
            distance.isPresent() ? distance.getAsLong() > 0 : values.isOn(Flag.BUMP_REVISION),
            distance);
    if (flags.dropV3Data && flags.onConflict.isPresent()) {
      throw StartRefused.flags("--drop-v3-data leaves no conflicts for --on-conflict: choose one");
    }
    if (flags.dropV2Data && (flags.dropV3Data || flags.onConflict.isPresent())) {
      throw StartRefused.flags(
          "--drop-v2-data excludes --drop-v3-data and --on-conflict: choose one");
    }
    return flags;
  }

  /** Returns the amount by which revisions and indexes rise if the data is treated as a copy. */
  public long jump() {
    return distance.orElse(KeySpace.RESTORED_INDEX_JUMP);
  }

  /**
   * Returns the suffix that tells this jump from the default one. Founders derive their ids from
   * it, because they must all begin at the same revision.
   */
  public String jumpSuffix() {
    return jump() == KeySpace.RESTORED_INDEX_JUMP ? "" : "=" + jump();
  }

  /** Returns the flags that are set, as on a command line; empty if there are none. */
  public String text() {
    List<String> words = new ArrayList<>();
    if (dropV2Data) {
      words.add("--drop-v2-data");
    }
    if (dropV3Data) {
      words.add("--drop-v3-data");
    }
    onConflict.ifPresent(store -> words.add("--on-conflict=" + store));
    if (bumpRevision) {
      words.add("--bump-revision" + jumpSuffix());
    }
    return String.join(" ", words);
  }
}
