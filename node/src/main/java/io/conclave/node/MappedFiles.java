package io.conclave.node;

import io.conclave.libc.CLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Keeps the program's own files from taking more memory than their pages in use. The member uses a
 * small part of the AOT cache and of the JVM's library, spread over all of them. Does nothing
 * except on Linux.
 */
final class MappedFiles {
  private static final Path MAPS = Path.of("/proc/self/smaps");
  private static final int MADV_RANDOM = 1;
  private static final int MADV_DONTNEED = 4;

  /**
   * Matches a mapping of a file, and captures its addresses, its permissions, the file, and the KiB
   * that the process has changed, in memory and in swap. See proc_pid_smaps(5).
   */
  static final Pattern OF_FILE =
      Pattern.compile(
          "^(\\p{XDigit}+)-(\\p{XDigit}+) (\\S+) [^/\n]* (/.*)"
              + "(?s:.*?)^Anonymous: +(\\d+)(?s:.*?)^Swap: +(\\d+)",
          Pattern.MULTILINE | Pattern.UNIX_LINES);

  /** The JVM never unmaps these files, so no other memory can have taken their addresses. */
  private static final Pattern PERMANENT = Pattern.compile(".*(\\.aot|/libjvm\\.so)");

  private MappedFiles() {}

  /**
   * Turns off the kernel's read-ahead, if the launcher ({@code deploy/heap.sh}) asks for that. For
   * each missing page, Linux reads up to megabytes of its neighbours. Near the memory limit, these
   * displace the pages in use, and the member then does little but read them again.
   */
  static void limitReadAhead() {
    if ("false".equals(System.getProperty("conclave.memory.read-ahead"))) {
      advise(MADV_RANDOM, mapping -> true);
    }
  }

  /**
   * Unmaps the pages that are read-only and unchanged, most of which only the start has needed.
   * They stay in the page cache, until the kernel needs the memory or the member uses them again.
   */
  static void releasePages() {
    advise(MADV_DONTNEED, MappedFiles::isReleasable);
  }

  /** A release discards changed pages, such as the relocated tables of the JVM's library. */
  static boolean isReleasable(MatchResult mapping) {
    return mapping.group(3).startsWith("r-")
        && PERMANENT.matcher(mapping.group(4)).matches()
        && mapping.group(5).equals("0")
        && mapping.group(6).equals("0");
  }

  private static void advise(int advice, Predicate<MatchResult> chosen) {
    try {
      OF_FILE
          .matcher(Files.readString(MAPS, StandardCharsets.ISO_8859_1))
          .results()
          .filter(chosen)
          .forEach(mapping -> {
            long start = Long.parseUnsignedLong(mapping.group(1), 16);
            CLibrary.madvise(start, Long.parseUnsignedLong(mapping.group(2), 16) - start, advice);
          });
    } catch (IOException unreadable) {
      // Other systems have no such file. The advice only saves memory.
    }
  }
}
