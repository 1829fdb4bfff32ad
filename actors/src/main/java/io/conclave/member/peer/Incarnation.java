package io.conclave.member.peer;

/** Identifies a data dir: 128 random bits, written when it was created (architecture, "Peers"). */
public record Incarnation(long high, long low) {

  /**
   * Parses the result of {@link #toString}.
   *
   * @throws IllegalArgumentException if it is not 32 hex digits
   */
  public static Incarnation parse(String hex) {
    if (!hex.matches("[0-9a-f]{32}")) {
      throw new IllegalArgumentException("invalid incarnation: " + hex);
    }
    return new Incarnation(
        Long.parseUnsignedLong(hex, 0, 16, 16), Long.parseUnsignedLong(hex, 16, 32, 16));
  }

  @Override
  public String toString() {
    return "%016x%016x".formatted(high, low);
  }
}
