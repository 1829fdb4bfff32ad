package io.conclave.node.flags;

import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The members that form a cluster, from {@code --initial-cluster}.
 *
 * @param members sorted peer URLs by name; read-only
 */
public record InitialCluster(SortedMap<String, List<MemberUrl>> members) {

  public InitialCluster {
    var sorted = new TreeMap<String, List<MemberUrl>>();
    members.forEach((name, urls) -> sorted.put(name, urls.stream().sorted().toList()));
    members = Collections.unmodifiableSortedMap(sorted);
  }

  /** Returns the flag's default value for a member called {@code name}. */
  static String ofOne(String name, List<MemberUrl> peerUrls) {
    return peerUrls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
  }

  /** Returns why {@code text} is invalid, in the words of etcd 2.3.8, or empty if it is valid. */
  public static Optional<String> problem(String text) {
    List<Item> items = items(text);
    if (items.stream().map(Item::name).distinct().count() > 1
        && items.stream().map(Item::url).anyMatch(MemberUrl::isUnix)) {
      return Optional.of(MemberUrl.PEERS_NEED_TCP);
    }
    return items.stream()
        .map(item -> MemberUrl.problemOfClientList(item.url()))
        .flatMap(Optional::stream)
        .findFirst();
  }

  /** Parses a text that has no problem. One name may occur several times, with a URL each. */
  public static InitialCluster parse(String text) {
    var members = new TreeMap<String, List<MemberUrl>>();
    for (Item item : items(text)) {
      members
          .computeIfAbsent(item.name(), name -> new ArrayList<>())
          .addAll(MemberUrl.parseList(item.url()));
    }
    return new InitialCluster(members);
  }

  /** Returns the URLs by name, in the form and order in which the log has them. */
  public Map<String, List<String>> texts() {
    var texts = new TreeMap<String, List<String>>();
    members.forEach(
        (name, urls) -> texts.put(name, urls.stream().map(MemberUrl::toString).sorted().toList()));
    return texts;
  }

  /** Whether any URL occurs twice. */
  public boolean hasDuplicateUrl() {
    var seen = new HashSet<MemberUrl>();
    return !members.values().stream().flatMap(List::stream).allMatch(seen::add);
  }

  @Override
  public String toString() {
    var items = new ArrayList<String>();
    members.forEach((name, urls) -> urls.forEach(url -> items.add(name + "=" + url)));
    return String.join(",", items);
  }

  private record Item(String name, String url) {}

  /**
   * Splits the text into items. Empty items are skipped; an item without {@code =} is a name with
   * an empty URL.
   */
  private static List<Item> items(String text) {
    var items = new ArrayList<Item>();
    for (String item : text.split(",")) {
      int equals = item.indexOf('=');
      if (equals >= 0) {
        items.add(new Item(item.substring(0, equals), item.substring(equals + 1)));
      } else if (!item.isEmpty()) {
        items.add(new Item(item, ""));
      }
    }
    return items;
  }
}
