package io.conclave.systemd;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A standard stream of this process, which systemd may have connected to its journal. */
public enum StandardStream {
  OUT(1),
  ERR(2);

  private final boolean isJournal;

  StandardStream(int descriptor) {
    String journal = System.getenv("JOURNAL_STREAM");
    isJournal = journal != null && isSameFile(journal, Path.of("/proc/self/fd/" + descriptor));
  }

  /**
   * Compares a file with the device and inode in {@code JOURNAL_STREAM}. The variable alone proves
   * nothing, because it remains when a script redirects the stream.
   */
  static boolean isSameFile(String deviceAndInode, Path file) {
    try {
      Map<String, Object> found = Files.readAttributes(file, "unix:dev,ino");
      return deviceAndInode.equals(found.get("dev") + ":" + found.get("ino"));
    } catch (IOException closed) {
      return false;
    }
  }

  public boolean isJournal() {
    return isJournal;
  }

  /** Returns the text to write to this stream: with the priority for the journal, or unchanged. */
  public String format(Priority priority, String text) {
    return isJournal ? priority.mark(text) : text;
  }
}
