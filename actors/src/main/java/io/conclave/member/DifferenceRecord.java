package io.conclave.member;

import java.io.IOException;
import java.nio.file.Path;

/** The record on disk that a member's state differs from the majority's. Its methods may block. */
public interface DifferenceRecord {
  /** Whether the member was marked when this process started. It does not block. */
  boolean wasMarked();

  /** Marks the member durably, so that it serves no keys after a restart either. */
  void mark() throws IOException;

  /** Keeps the member's files, once for each mark, and returns the directory that has them. */
  Path keepFiles() throws IOException;

  /** Removes the mark. The kept files stay. */
  void unmark() throws IOException;
}
