package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.nio.file.Path;

/** A store that accepts content of unknown length, so that encryption needs no temporary file. */
abstract class StreamingStore implements ObjectStore {
  /** Stores a file durably, or nothing if the content fails. */
  abstract void write(String name, Content content) throws IOException;

  @Override
  public final void put(String name, Path content) throws IOException {
    write(name, Content.of(content));
  }
}
