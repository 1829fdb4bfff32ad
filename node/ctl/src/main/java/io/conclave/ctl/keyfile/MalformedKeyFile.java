package io.conclave.ctl.keyfile;

import java.io.IOException;

/** A mistake in a file of keys. The message names the line and the remedy. */
public final class MalformedKeyFile extends IOException {
  private static final long serialVersionUID = 1L;

  private final String withoutValues;

  public MalformedKeyFile(long line, String problem) {
    this(line, problem, "");
  }

  /** Creates a mistake whose message ends with a {@code quotation}, which may show a value. */
  MalformedKeyFile(long line, String problem, String quotation) {
    super("line " + line + ": " + problem + quotation);
    this.withoutValues = "line " + line + ": " + problem;
  }

  /** Returns the message for a log that must have no secrets. */
  public String withoutValues() {
    return withoutValues;
  }
}
