package io.conclave.keyspace;

/**
 * Holds a value that one actor replaces and any thread may read. Readers always see a complete
 * version, without sending a message to the actor.
 */
public final class Published<T> {
  private volatile T value;
  private volatile Runnable listener = () -> {};

  public Published(T first) {
    this.value = first;
  }

  public T get() {
    return value;
  }

  /** Replaces the value and runs the listener. Only the owning actor may call this. */
  public void set(T next) {
    value = next;
    listener.run();
  }

  /**
   * Sets the listener, replacing the previous one.
   *
   * @param told runs on the owner's thread after each change, and must return quickly
   */
  public void onChange(Runnable told) {
    listener = told;
  }
}
