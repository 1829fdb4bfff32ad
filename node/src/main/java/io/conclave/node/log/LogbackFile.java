package io.conclave.node.log;

import java.io.File;

/**
 * Selects the Logback configuration of Conclave's programs. The file is not at the root of the
 * class path, where it would take over the log of a program that embeds a member. This class does
 * not load Logback, and must be called before anything does.
 */
public final class LogbackFile {
  private static final String PROPERTY = "logback.configurationFile";
  private static final String OURS = "io/conclave/node/log/logback.xml";

  private LogbackFile() {}

  /** Selects our file, unless the user has named another one or put one on the class path. */
  public static void selectForServer() {
    if (!isResource("logback-test.xml") && !isResource("logback.xml")) {
      selectForCommand();
    }
  }

  /**
   * Selects our file, unless the user has named another one. A search of the class path would open
   * every jar, which takes too long for a short command.
   */
  public static void selectForCommand() {
    String named = System.getProperty(PROPERTY);
    // Without any file, Logback would write debug lines to stdout.
    if (named == null || !(named.contains(":") || new File(named).isFile() || isResource(named))) {
      System.setProperty(PROPERTY, OURS);
    }
  }

  private static boolean isResource(String name) {
    return LogbackFile.class.getClassLoader().getResource(name) != null;
  }
}
