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
    Quoting.appendQuoted(textOf(key), line);
    Quoting.appendQuoted(textOf(value), line.append(": "));
    out.writeBytes(line.toString().getBytes(UTF_8));
  }

  private static String textOf(Bytes bytes) {
    return KeyFile.asText(bytes)
        .filter(text -> !text.startsWith(KeyFile.BINARY))
        .orElseGet(() -> KeyFile.BINARY + KeyFile.toBase64(bytes));
  }

  @Override
  public void end() {
    out.print(hasBegun ? "\n}\n" : "{}\n");
  }
}
