package io.conclave.base;

/** Thrown when bytes can't be decoded, because they are damaged or of a later format version. */
public final class MalformedData extends RuntimeException {
  private static final long serialVersionUID = 1;

  public MalformedData(String message) {
    super(message);
  }
}
