package io.conclave.node;

import io.conclave.libc.CLibrary;
import io.conclave.node.log.StartupLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns off the kernel's read-ahead for the program's own files, in a member with little memory.
 *
 * <p>The member uses a small part of the AOT cache and of the JVM's library, spread over all of
 * them. For each missing page, Linux reads up to megabytes of its neighbours. Near the memory
 * limit, these displace the pages in use, and the member then does little but read them again.
 */
final class MappedFiles {
  private static final Path MAPS = Path.of("/proc/self/maps");
  private static final int MADV_RANDOM = 1;

  /** Matches a mapping of a file, and captures its addresses. See proc_pid_maps(5). */
  private static final Pattern OF_FILE = Pattern.compile("(\\p{XDigit}+)-(\\p{XDigit}+) [^/]* /");

  private MappedFiles() {}

  /** Does nothing unless the launcher ({@code deploy/heap.sh}) asks for it. */
  static void limitReadAhead(StartupLog log) {
    if (!"false".equals(System.getProperty("conclave.memory.read-ahead"))) {
      return;
    }
    try {
      for (String line : Files.readAllLines(MAPS, StandardCharsets.ISO_8859_1)) {
        Matcher mapping = OF_FILE.matcher(line);
        if (mapping.lookingAt()) {
          long start = Long.parseUnsignedLong(mapping.group(1), 16);
          CLibrary.madvise(
              start, Long.parseUnsignedLong(mapping.group(2), 16) - start, MADV_RANDOM);
        }
      }
    } catch (IOException unreadable) {
      log.warn("cannot read " + MAPS + ", so this member may be slow near its memory limit");
    }
  }
}
