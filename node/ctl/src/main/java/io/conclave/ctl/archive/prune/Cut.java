package io.conclave.ctl.archive.prune;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Inventory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The part of one timeline that a pruning deletes. Pure.
 *
 * @param kept the base that becomes the oldest, or empty if the whole timeline is deleted
 */
public record Cut(Holdings timeline, Optional<FileName> kept) {
  /**
   * Selects what only expired moments need, and what an interrupted pruning has left.
   *
   * @param hasExpired judges bases and the ends of timelines
   * @param isUsable judges a base that would replace older files
   */
  static List<Cut> plan(
      Inventory inventory, Predicate<FileName> hasExpired, Predicate<FileName> isUsable) {
    List<Cut> cuts = new ArrayList<>();
    List<Holdings> all = inventory.timelines();
    for (Holdings held : all) {
      if (hasExpired.test(held.end())
          && all.stream()
              .filter(other -> !hasExpired.test(other.end()))
              .flatMap(other -> other.bases.stream())
              .anyMatch(isUsable)) {
        cuts.add(new Cut(held, Optional.empty()));
      } else if (!held.bases.isEmpty()) {
        FileName kept =
            held.bases.stream().skip(1).takeWhile(hasExpired).toList().reversed().stream()
                .filter(isUsable)
                .findFirst()
                .orElse(held.bases.first());
        if (held.parts.lower(kept) != null
            || (hasExpired.test(kept) && held.outline().anyMatch(name -> name.precedes(kept)))) {
          cuts.add(new Cut(held, Optional.of(kept)));
        }
      }
    }
    return cuts;
  }

  public boolean deletes(FileName name) {
    return name.timeline().equals(timeline.id)
        && kept.map(base -> name.precedes(base)).orElse(true);
  }

  String describe() {
    return kept.map(base -> "the files before " + base.text())
        .orElseGet(() ->
            "all of timeline %s, which ends with revision %d at %s"
                .formatted(timeline.id, timeline.end().last(), timeline.end().time()));
  }
}
