package io.conclave.ctl.process;

import java.util.Set;

/** The commands that scripts and probes run often, and that end at once (ADR 5). */
public final class BriefCommands {
  /** Their first words. The launcher has the same list, but of {@code member} only {@code list}. */
  public static final Set<String> NAMES =
      Set.of("get", "put", "del", "endpoint", "member", "set", "ls", "rm");

  /** Whether this JVM has the short class path, on which no other command can be loaded. */
  public static final boolean ARE_ALONE =
      System.getProperty("java.class.path", "").endsWith("/brief.jar");

  private BriefCommands() {}
}
