package io.conclave.net.http;

/** The values of {@code --ui}. */
public enum UiMode {
  OFF,
  /** The page only reads. */
  ON,
  /** The page also writes single keys. */
  EDIT
}
