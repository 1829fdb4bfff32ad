package io.conclave.node.flags;

import java.util.stream.Stream;

/** Lists the names of the member's flags for tests in other packages. */
public final class FlagNames {
  private FlagNames() {}

  /** Returns the current and the former names of all flags. */
  public static Stream<String> flags() {
    return Stream.of(Flag.values()).flatMap(flag -> flag.names().stream());
  }

  public static Stream<String> variables() {
    return flags().map(Flag::variableOf);
  }
}
