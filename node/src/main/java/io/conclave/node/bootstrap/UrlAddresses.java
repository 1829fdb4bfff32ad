package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares peer URLs by the addresses that they resolve to: a host name equals any of its IP
 * addresses (etcd 2.3.8 {@code netutil.URLStringsEqual}). Each name is resolved once.
 */
public final class UrlAddresses {
  private final Map<String, Set<InetAddress>> byHost = new HashMap<>();

  /** Returns whether the URLs of the two lists match one to one, in any order. */
  public boolean areSame(List<MemberUrl> some, List<MemberUrl> others) {
    if (some.size() != others.size()) {
      return false;
    }
    List<MemberUrl> left = new ArrayList<>(others);
    List<MemberUrl> differing = some.stream().filter(url -> !left.remove(url)).toList();
    return differing.stream().allMatch(url -> takeCounterpart(url, left));
  }

  private boolean takeCounterpart(MemberUrl url, List<MemberUrl> others) {
    Optional<MemberUrl> same = others.stream().filter(other -> isSame(url, other)).findFirst();
    return same.filter(others::remove).isPresent();
  }

  private boolean isSame(MemberUrl url, MemberUrl other) {
    return url.scheme().equals(other.scheme())
        && url.port().equals(other.port())
        && !Collections.disjoint(addresses(url.host()), addresses(other.host()));
  }

  /** Resolves a host name. An unknown name has no addresses, so it equals only itself. */
  private Set<InetAddress> addresses(String host) {
    return byHost.computeIfAbsent(
        host,
        name -> {
          try {
            return Set.of(InetAddress.getAllByName(name));
          } catch (UnknownHostException unknown) {
            return Set.of();
          }
        });
  }
}
