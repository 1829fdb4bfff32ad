package io.conclave.node;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The route of an embedded member, which stays valid while the APIs behind it change. They do not
 * exist yet when {@link RunningMember#start} returns, and are constructed again when the member
 * moves to another peer URL. Thread-safe.
 */
final class MemberRoute {
  private final CompletableFuture<Done> available = new CompletableFuture<>();

  /** Rejects everything if the member ends before it has constructed its APIs. */
  private Supplier<Route> factory = Directives::reject;

  /** Built by the first request, because most members are not mounted anywhere. */
  private Optional<Route> current = Optional.empty();

  Route route() {
    return Directives.onSuccess(() -> available, done -> current());
  }

  /** Switches to the APIs that the member has just constructed. */
  void replace(Supplier<Route> newFactory) {
    synchronized (this) {
      factory = newFactory;
      current = Optional.empty();
    }
    available.complete(Done.getInstance());
  }

  /** Releases the requests that wait for the APIs of a member that has ended. */
  void end() {
    available.complete(Done.getInstance());
  }

  private synchronized Route current() {
    if (current.isEmpty()) {
      current = Optional.of(factory.get());
    }
    return current.get();
  }
}
