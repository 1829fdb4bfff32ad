package io.conclave.base;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Loops over the lists that each write passes. Most have one element, for which a stream costs far
 * more than the work, and gives the compiler much to do.
 */
public final class ShortLists {
  private ShortLists() {}

  public static <T> long sum(List<T> list, ToLongFunction<? super T> each) {
    long sum = 0;
    for (T element : list) {
      sum += each.applyAsLong(element);
    }
    return sum;
  }

  public static <T> boolean any(List<T> list, Predicate<? super T> test) {
    for (T element : list) {
      if (test.test(element)) {
        return true;
      }
    }
    return false;
  }

  public static <T> boolean all(List<T> list, Predicate<? super T> test) {
    return !any(list, test.negate());
  }

  public static <T, R> List<R> map(List<T> list, Function<? super T, R> each) {
    List<R> mapped = new ArrayList<>(list.size());
    for (T element : list) {
      mapped.add(each.apply(element));
    }
    return Collections.unmodifiableList(mapped);
  }
}
