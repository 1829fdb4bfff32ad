package io.conclave.collection;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A list whose elements are read from an immutable source during each iteration, so that it takes
 * no memory of its own. An iteration may take seconds and must not run on an event loop. Access by
 * index takes linear time.
 */
public final class LazyList<T> extends AbstractList<T> {
  private final int size;
  private final Supplier<Iterator<T>> source;

  /**
   * @param source returns the same {@code size} elements each time
   */
  public LazyList(int size, Supplier<Iterator<T>> source) {
    this.size = size;
    this.source = source;
  }

  /** Applies {@code mapper} to each element: at once, or on iteration if the list is lazy. */
  public static <A, B> List<B> map(List<A> list, Function<A, B> mapper) {
    if (list instanceof LazyList<A> lazy) {
      return new LazyList<>(lazy.size, () -> map(lazy.iterator(), mapper));
    }
    // Most lists are short, and a stream would cost more than their elements.
    List<B> mapped = new ArrayList<>(list.size());
    for (A each : list) {
      mapped.add(mapper.apply(each));
    }
    return mapped;
  }

  public static <A, B> Iterator<B> map(Iterator<A> elements, Function<A, B> mapper) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return elements.hasNext();
      }

      @Override
      public B next() {
        return mapper.apply(elements.next());
      }
    };
  }

  /** Whether both iterators return equal elements in the same order. */
  public static <T> boolean areEqual(Iterator<T> these, Iterator<T> those) {
    while (these.hasNext() && those.hasNext()) {
      if (!these.next().equals(those.next())) {
        return false;
      }
    }
    return these.hasNext() == those.hasNext();
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Iterator<T> iterator() {
    return source.get();
  }

  @Override
  public T get(int index) {
    Objects.checkIndex(index, size);
    Iterator<T> elements = iterator();
    for (int skipped = 0; skipped < index; skipped++) {
      elements.next();
    }
    return elements.next();
  }
}
