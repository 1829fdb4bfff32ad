package io.conclave.node.flags;

import io.conclave.keyspace.state.Jump;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The flags that decide how etcd's data is imported.
 *
 * @param dropV2Data whether the v2 keys and users are left out
 * @param dropV3Data whether the v3 keys, leases and users are left out
 * @param onConflict {@code v2} or {@code v3}: the store that wins where the two differ
 * @param jump the choice of {@code --bump-revision}; without one, the source of the data decides
 */
public record ImportFlags(
    boolean dropV2Data, boolean dropV3Data, Optional<String> onConflict, Optional<Jump> jump) {
  static ImportFlags of(FlagValues values) throws StartRefused {
    var flags =
        new ImportFlags(
            values.isOn(Flag.DROP_V2_DATA),
            values.isOn(Flag.DROP_V3_DATA),
            Optional.of(values.text(Flag.ON_CONFLICT)).filter(store -> !store.equals("refuse")),
            jumpOf(values));
    if (flags.dropV3Data && flags.onConflict.isPresent()) {
      throw StartRefused.flags("--drop-v3-data leaves no conflicts for --on-conflict: choose one");
    }
    if (flags.dropV2Data && (flags.dropV3Data || flags.onConflict.isPresent())) {
      throw StartRefused.flags(
          "--drop-v2-data excludes --drop-v3-data and --on-conflict: choose one");
    }
    return flags;
  }

  /** The number 1 means true, as in Go. */
  private static Optional<Jump> jumpOf(FlagValues values) {
    String text = values.text(Flag.BUMP_REVISION);
    if (text.matches("[0-9]+")) {
      long distance = Long.parseLong(text);
      return Optional.of(
          distance == 0 ? Jump.NONE : distance == 1 ? Jump.TO_CLOCK : new Jump.By(distance));
    }
    return values.isOn(Flag.BUMP_REVISION) ? Optional.of(Jump.TO_CLOCK) : Optional.empty();
  }

  /** Whether the flags ask for a jump. */
  public boolean bumpRevision() {
    return jump.isPresent() && !jump.get().equals(Jump.NONE);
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
    if (bumpRevision()) {
      words.add("--bump-revision" + (jump.get() instanceof Jump.By(long by) ? "=" + by : ""));
    }
    return String.join(" ", words);
  }
}
