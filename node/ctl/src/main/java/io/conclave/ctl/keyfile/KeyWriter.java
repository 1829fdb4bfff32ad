package io.conclave.ctl.keyfile;

import io.conclave.base.Bytes;
import java.io.PrintStream;

/**
 * Writes a file that {@link KeyFile} reads. Nothing is written before the first entry or the end.
 */
public sealed interface KeyWriter permits YamlWriter, JsonWriter {
  static KeyWriter yaml(PrintStream out) {
    return new YamlWriter(out);
  }

  static KeyWriter json(PrintStream out) {
    return new JsonWriter(out);
  }

  void write(Bytes key, Bytes value);

  /** Marks the file as complete. Without this, it cannot be loaded. */
  void end();
}
