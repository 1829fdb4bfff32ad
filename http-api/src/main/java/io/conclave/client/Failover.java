package io.conclave.client;

import io.conclave.client.ClusterClient.NoResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tries one request on a list of endpoints in order, until one gives a usable response. A change
 * that an endpoint may have executed is not sent to another one, unless it is repeatable.
 *
 * @param <E> the caller's type for an endpoint
 */
public final class Failover<E> {
  private final List<E> endpoints;
  private final boolean repeatable;
  private final List<Failed<E>> failed = new ArrayList<>();

  /** Sends the request to one endpoint. Throwing {@code X} aborts the whole failover. */
  public interface Attempt<E, T, X extends Exception> {
    T at(E endpoint) throws NoResponse, X;
  }

  /** An endpoint that gave no usable response, and the reason. */
  public record Failed<E>(E endpoint, NoResponse why) {}

  /**
   * @param repeatable whether a late second execution of the request is harmless
   */
  public Failover(List<E> endpoints, boolean repeatable) {
    this.endpoints = List.copyOf(endpoints);
    this.repeatable = repeatable;
  }

  /** Returns the first usable response, or empty if there is none. Must be called only once. */
  public <T, X extends Exception> Optional<T> first(Attempt<E, T, X> attempt) throws X {
    for (E endpoint : endpoints) {
      try {
        return Optional.of(attempt.at(endpoint));
      } catch (NoResponse why) {
        failed.add(new Failed<>(endpoint, why));
        if (why.maybeDone() && !repeatable) {
          break;
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the endpoints that failed, in the order in which they were tried. */
  public List<Failed<E>> failed() {
    return failed;
  }
}
