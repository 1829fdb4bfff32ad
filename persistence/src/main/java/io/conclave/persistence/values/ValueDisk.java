package io.conclave.persistence.values;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The directory of a member's value files, which have numbers as names. Thread-safe. */
public interface ValueDisk {
  List<Long> numbers() throws IOException;

  /** Opens an existing file for reading. */
  File open(long number) throws IOException;

  /** Creates an empty file. It survives a power loss only after {@link #syncDirectory}. */
  File create(long number) throws IOException;

  /** Deletes a file. It stays readable, and keeps its space, until it is closed. */
  void delete(long number) throws IOException;

  void syncDirectory() throws IOException;

  /** Returns the name of a file for messages. */
  String name(long number);

  /** Returns the free bytes above the journal's reserve; negative while part of that is in use. */
  long spareBytes();

  /** An open file. */
  interface File {
    long size() throws IOException;

    /** Fills {@code into}, and returns false if the file ends before that. */
    boolean read(byte[] into, long offset) throws IOException;

    /** Writes what remains in {@code bytes}. It survives a power loss only after {@link #sync}. */
    void write(ByteBuffer bytes, long offset) throws IOException;

    void sync() throws IOException;

    /** Whether the file still has its name, so that the next process would find it. */
    default boolean isInPlace() throws IOException {
      return true;
    }

    void close() throws IOException;
  }
}
