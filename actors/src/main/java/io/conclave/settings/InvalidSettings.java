package io.conclave.settings;

import java.util.List;

/** Thrown when the settings are invalid. It lists all problems, not only the first. */
public final class InvalidSettings extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * @param problems one sentence each, beginning with the full name of the key; not empty
   */
  public InvalidSettings(List<String> problems) {
    super(String.join("; ", problems));
  }
}
