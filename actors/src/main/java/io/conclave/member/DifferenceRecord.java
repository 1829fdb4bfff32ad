package io.conclave.member;

import java.io.IOException;
import java.nio.file.Path;

/** The record on disk of how a member's state relates to that of the others. */
public interface DifferenceRecord {
  /** A fact that must outlast a restart. */
  enum Mark {
    /** The state differs from the majority's. */
    DIFFERS,
    /** The members have different states, and no majority agrees. */
    DISPUTED,
    /** The state came from another member, and no check has confirmed it since. */
    COPIED
  }

  /** Whether the mark is set. This is the only method that does not block. */
  boolean has(Mark mark);

  /** Sets a mark durably, or removes it. */
  void set(Mark mark, boolean isSet) throws IOException;

  /**
   * Keeps the member's files, and returns the directory that has them. They replace the files that
   * were kept earlier, unless they are only a copy of another member's.
   */
  Path keepFiles() throws IOException;
}
