package io.conclave.ctl.keyfile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import java.io.PrintStream;

/**
 * Writes an object with one key on each line. Bytes that are not text become a string with base64.
 */
final class JsonWriter implements KeyWriter {
  private final PrintStream out;
  private boolean hasBegun;

  JsonWriter(PrintStream out) {
    this.out = out;
  }

  @Override
  public void write(Bytes key, Bytes value) {
    var line =
        new StringBuilder(key.length() + value.length() + 16).append(hasBegun ? ",\n  " : "{\n  ");
    hasBegun = true;
    Quoting.appendQuoted(KeyFile.toJsonString(key), line);
    Quoting.appendQuoted(KeyFile.toJsonString(value), line.append(": "));
    out.writeBytes(line.toString().getBytes(UTF_8));
  }

  @Override
  public void end() {
    out.print(hasBegun ? "\n}\n" : "{}\n");
  }
}
