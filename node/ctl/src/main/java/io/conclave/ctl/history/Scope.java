package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;

/**
 * The keys that a command is about.
 *
 * @param name the key or the prefix, as the user gave it
 */
public record Scope(Bytes name, KeyRange keys) {
  /** Returns the arguments that select these keys. */
  String arguments() {
    String word = TerminalText.shellWord(name);
    return (keys.isOneKey() ? "" : "--prefix ") + (needsSeparator() ? "-- " : "") + word;
  }

  /** Whether the name looks like a flag, so that it must come last, after {@code --}. */
  boolean needsSeparator() {
    return name.startsWith(Bytes.utf8("-"));
  }

  /** Returns advice for a scope in which nothing was found, or an empty string. */
  String advice() {
    if (name.utf8().endsWith("*")) {
      return " A star is no wildcard: leave it out, and use --prefix.";
    }
    if (!name.isEmpty() && name.at(0) != '/') {
      return " Keys of v1 and v2 begin with a slash.";
    }
    return keys.isOneKey() ? " For the keys in a directory, add --prefix." : "";
  }

  @Override
  public String toString() {
    if (name.isEmpty()) {
      return "all keys";
    }
    return (keys.isOneKey() ? "the key " : "the prefix ") + TerminalText.of(name);
  }
}
