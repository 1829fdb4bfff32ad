package io.conclave.ctl.history;

import static java.util.stream.Collectors.joining;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** The keys that a command is about: the union of keys, prefixes, patterns and namespaces. */
public final class Scope {
  private static final int PARTS_MAX = 1000;
  private static final int NAMED_PARTS_MAX = 4;

  final List<Part> parts;
  private final KeyRange keys;

  /** The ways to select keys. */
  enum Kind {
    KEY,
    PREFIX,
    PATTERN,
    NAMESPACE
  }

  /**
   * One argument of the command.
   *
   * @param name the argument, as the user gave it
   * @param filter selects among the keys of the range
   */
  record Part(Kind kind, Bytes name, KeyRange range, Predicate<Bytes> filter) {
    boolean contains(Bytes key) {
      return range.contains(key) && filter.test(key);
    }

    boolean isWholeRange() {
      return kind == Kind.KEY || kind == Kind.PREFIX;
    }

    /** Returns advice for a part in which nothing was found, or an empty string. */
    String advice() {
      if (kind == Kind.NAMESPACE) {
        return " Kubernetes' objects are expected below /registry/.";
      }
      if (kind == Kind.PATTERN) {
        return " A pattern must match the whole key, and only ** matches slashes.";
      }
      if (name.utf8().contains("*")) {
        return " A star is a wildcard only in --match.";
      }
      if (!name.isEmpty() && name.at(0) != '/') {
        return " Keys of v1 and v2 begin with a slash.";
      }
      return kind == Kind.KEY ? " For the keys in a directory, add --prefix." : "";
    }

    @Override
    public String toString() {
      return name.isEmpty()
          ? "all keys"
          : "the " + kind.name().toLowerCase(Locale.ROOT) + " " + TerminalText.of(name);
    }
  }

  private Scope(List<Part> parts) {
    this.parts = List.copyOf(parts);
    this.keys = parts.stream().map(Part::range).reduce(Scope::span).orElseThrow();
  }

  public static Scope prefix(Bytes prefix) {
    return of(List.of(prefix), true, List.of(), List.of());
  }

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public static Scope of(
      List<Bytes> names, boolean arePrefixes, List<Bytes> patterns, List<Bytes> namespaces) {
    List<Part> parts = new ArrayList<>();
    for (Bytes name : names) {
      KeyRange range = arePrefixes ? KeyRange.withPrefix(name) : KeyRange.of(name);
      parts.add(new Part(arePrefixes ? Kind.PREFIX : Kind.KEY, name, range, key -> true));
    }
    for (Bytes pattern : patterns) {
      Glob glob = new Glob(pattern);
      parts.add(new Part(Kind.PATTERN, pattern, glob.range(), glob::matches));
    }
    namespaces.forEach(name -> parts.add(namespace(name)));
    if (parts.isEmpty() || (arePrefixes ? names.isEmpty() : names.contains(Bytes.EMPTY))) {
      throw new IllegalArgumentException(
          "name a key, a prefix with --prefix, or a pattern with --match; --prefix '' is all keys");
    }
    if (parts.size() > PARTS_MAX) {
      throw new IllegalArgumentException(
          "name at most %d keys, prefixes and patterns; one pattern can replace many"
              .formatted(PARTS_MAX));
    }
    parts.stream().filter(part -> part.kind == Kind.PREFIX).forEach(p -> requireApart(p, parts));
    return new Scope(parts);
  }

  private static Part namespace(Bytes name) {
    String text = name.utf8();
    if (!text.matches("[a-z0-9][-a-z0-9]{0,62}")) {
      throw new IllegalArgumentException(
          "--namespace takes the name of one Kubernetes namespace, such as shop;"
              + " repeat the flag for several");
    }
    Bytes own = KubernetesKeys.ofNamespace(name);
    return new Part(
        Kind.NAMESPACE,
        name,
        KubernetesKeys.ALL,
        key -> key.equals(own) || KubernetesKeys.isIn(text, key));
  }

  /** A user who gives a prefix and a pattern for the same keys expects fewer keys, not more. */
  private static void requireApart(Part prefix, List<Part> parts) {
    for (Part other : parts) {
      if (!other.isWholeRange()
          && (other.range.encloses(prefix.range) || prefix.range.encloses(other.range))) {
        throw new IllegalArgumentException(
            ("%s does not narrow %s, but adds to it; give one --match for the keys that you"
                    + " mean, or, to select both, write the prefix as --match 'PREFIX**'")
                .formatted(other, prefix));
      }
    }
  }

  /** Returns the smallest range that contains both. */
  static KeyRange span(KeyRange one, KeyRange other) {
    Bytes first = one.key().compareTo(other.key()) < 0 ? one.key() : other.key();
    if (!one.hasEnd() || !other.hasEnd()) {
      return KeyRange.from(first);
    }
    return new KeyRange(first, end(end(one).compareTo(end(other)) > 0 ? one : other));
  }

  /** Returns the first key after the range. */
  public static Bytes end(KeyRange range) {
    return range.isOneKey() ? range.key().concat(Bytes.adopt(new byte[1])) : range.end();
  }

  /** Returns one range that contains all selected keys, and possibly others. */
  public KeyRange keys() {
    return keys;
  }

  /** Whether all of {@link #keys} are selected. */
  boolean isWholeRange() {
    return parts.size() == 1 && parts.getFirst().isWholeRange();
  }

  public boolean contains(Bytes key) {
    for (Part part : parts) {
      if (part.contains(key)) {
        return true;
      }
    }
    return false;
  }

  List<Bytes> names(Kind kind) {
    return parts.stream().filter(part -> part.kind == kind).map(Part::name).toList();
  }

  /** Returns the arguments that select these keys, together with other flags. */
  public String arguments(String flags) {
    List<String> words = new ArrayList<>();
    names(Kind.NAMESPACE).forEach(name -> words.add("--namespace " + name.utf8()));
    names(Kind.PATTERN).forEach(name -> words.add("--match=" + TerminalText.shellWord(name)));
    if (!names(Kind.PREFIX).isEmpty()) {
      words.add("--prefix");
    }
    List<Bytes> names = parts.stream().filter(Part::isWholeRange).map(Part::name).toList();
    boolean looksLikeFlag = names.stream().anyMatch(name -> name.startsWith(Bytes.utf8("-")));
    if (looksLikeFlag) {
      words.add(flags + " --");
    }
    names.forEach(name -> words.add(TerminalText.shellWord(name)));
    return String.join(" ", words) + (looksLikeFlag ? "" : " " + flags);
  }

  /** Returns advice for a scope in which nothing was found, or an empty string. */
  public String advice() {
    return parts.stream().map(Part::advice).distinct().collect(joining());
  }

  @Override
  public String toString() {
    String named =
        parts.stream().limit(NAMED_PARTS_MAX).map(Part::toString).collect(joining(" and "));
    int others = parts.size() - NAMED_PARTS_MAX;
    return others > 0 ? named + " and " + others + " more" : named;
  }
}
