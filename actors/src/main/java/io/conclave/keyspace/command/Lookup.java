package io.conclave.keyspace.command;

/** The result of a v2 read of one key. */
public sealed interface Lookup {
  /**
   * The key exists.
   *
   * @param event an event with the action {@link KeyEvent.Action#GET} and the current store index
   */
  record Found(KeyEvent event) implements Lookup {}

  /** The key does not exist (error 100), or a file is on its path (error 104). */
  record Refused(V2Error error) implements Lookup {}
}
