package io.conclave.client;

import io.conclave.client.ClusterClient.Unanswered;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One request's way along endpoints: the first usable answer counts, and a change that an endpoint
 * may have made is not sent to another one.
 *
 * @param <E> how the caller knows an endpoint
 */
public final class Failover<E> {
  private final List<E> endpoints;
  private final boolean repeatable;
  private final List<Failed<E>> failed = new ArrayList<>();

  /** Asks one endpoint; an {@code X} ends the whole way. */
  public interface Attempt<E, T, X extends Exception> {
    T at(E endpoint) throws Unanswered, X;
  }

  /** An endpoint that gave no usable answer. */
  public record Failed<E>(E endpoint, Unanswered why) {}

  /**
   * @param repeatable whether doing it twice is the same as doing it once
   */
  public Failover(List<E> endpoints, boolean repeatable) {
    this.endpoints = List.copyOf(endpoints);
    this.repeatable = repeatable;
  }

  /** Called once. Empty if no endpoint gave a usable answer. */
  public <T, X extends Exception> Optional<T> first(Attempt<E, T, X> attempt) throws X {
    for (E endpoint : endpoints) {
      try {
        return Optional.of(attempt.at(endpoint));
      } catch (Unanswered why) {
        failed.add(new Failed<>(endpoint, why));
        if (why.maybeDone() && !repeatable) {
          break;
        }
      }
    }
    return Optional.empty();
  }

  /** In the order in which they were asked. */
  public List<Failed<E>> failed() {
    return failed;
  }
}
