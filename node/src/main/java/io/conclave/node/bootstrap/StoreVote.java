package io.conclave.node.bootstrap;

import io.conclave.etcd.v3.StoreDigest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides whether the etcd store of a member may replace those of others. If two stores contradict
 * each other, every store that confirms one and contradicts the other is a vote. A store that ends
 * before the difference has no vote.
 */
final class StoreVote {
  private final Collection<StoreDigest> stores;

  /** Counts each member once, although several may report its store. */
  StoreVote(List<StoreDigest> reported) {
    Map<Long, StoreDigest> byMember = new TreeMap<>();
    reported.forEach(store -> byMember.putIfAbsent(store.member(), store));
    this.stores = byMember.values();
  }

  /** Returns why no cluster should begin from {@code source}. */
  Optional<String> objection(StoreDigest source) {
    return stores.stream()
        .flatMap(other -> objection(source, other).stream())
        .findFirst()
        .or(() -> alarm(source));
  }

  /** Returns why {@code source} may not replace {@code other}. */
  Optional<String> objection(StoreDigest source, StoreDigest other) {
    if (!source.contradicts(other)) {
      return Optional.empty();
    }
    List<String> inFavour = votes(source, other);
    List<String> against = votes(other, source);
    return inFavour.size() > against.size()
        ? Optional.empty()
        : Optional.of(
            "the etcd data of %s differs from that of %s where it must be equal, so one side is damaged"
                .formatted(String.join(" and ", inFavour), String.join(" and ", against)));
  }

  private List<String> votes(StoreDigest winner, StoreDigest loser) {
    return stores.stream()
        .filter(store -> store.confirms(winner, 0) && store.contradicts(loser))
        .map(StoreDigest::label)
        .toList();
  }

  /** An alarm is no vote, because a damaged leader of etcd accuses its healthy followers. */
  private Optional<String> alarm(StoreDigest source) {
    boolean isConfirmed =
        stores.stream()
            .anyMatch(other ->
                other.member() != source.member() && other.confirms(source, source.committed()));
    return isConfirmed || stores.stream().noneMatch(store -> store.accuses(source))
        ? Optional.empty()
        : Optional.of(
            "etcd has raised the alarm CORRUPT, and no other member confirms the data of "
                + source.label());
  }
}
