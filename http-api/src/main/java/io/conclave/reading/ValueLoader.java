package io.conclave.reading;

import java.util.Iterator;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;

/**
 * Loads the stored values of a response for its encoder. Messages use this interface, so that the
 * command line can use them without the server's classes.
 */
public interface ValueLoader {
  /**
   * Returns the elements with their values loaded.
   *
   * @param storedBytes the bytes to load for an element; at 0, it is returned as it is
   * @param withValuesOrNull copies an element with its values, or returns null if one is missing
   */
  <T> Iterator<T> loaded(
      Iterator<T> elements,
      ToLongFunction<T> storedBytes,
      BiFunction<T, ValueReads, T> withValuesOrNull);
}
