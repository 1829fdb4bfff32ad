package io.conclave.member.peer;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.AssociationState;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Resets Artery's connections to another member. They have no timeout: data sent to a machine
 * without power waits until the kernel gives up, after 15 minutes. Artery also never lifts a
 * quarantine while both processes run. Pekko has no public API to change either, so this class uses
 * its internals; {@code PeerTransportTest} checks that it works.
 */
public final class ArteryConnections {
  /**
   * Artery's internal method that closes the connections to a peer. The next message opens new
   * ones.
   */
  private static final Method END = method("abortQuarantined");

  private ArteryConnections() {}

  /**
   * Lifts any quarantine of the peer at {@code address} and closes the connections to it, if there
   * are any.
   */
  public static void renew(ActorSystem system, String address) {
    association(system, parse(address)).ifPresent(ArteryConnections::renew);
  }

  /** Renews the connections to all peers but those at {@code addresses}. */
  static void renewExcept(ActorSystem system, Set<String> addresses) {
    List<Address> spared = addresses.stream().map(ArteryConnections::parse).toList();
    ArteryTransport artery = artery(system);
    for (Address peer : CollectionConverters.asJava(artery.remoteAddresses())) {
      if (!spared.contains(peer)) {
        renew(artery.association(peer));
      }
    }
  }

  /** Renews the connections to {@code peer} only if it is quarantined. */
  public static void liftQuarantine(ActorSystem system, Address peer) {
    association(system, peer)
        .filter(association -> association.associationState().isQuarantined())
        .ifPresent(ArteryConnections::renew);
  }

  private static Address parse(String address) {
    return AddressFromURIString.parse(PeerAddress.path(address, ""));
  }

  private static ArteryTransport artery(ActorSystem system) {
    var remote = (RemoteActorRefProvider) ((ExtendedActorSystem) system).provider();
    return (ArteryTransport) remote.transport();
  }

  private static Optional<Association> association(ActorSystem system, Address peer) {
    ArteryTransport artery = artery(system);
    return artery.remoteAddresses().contains(peer)
        ? Optional.of(artery.association(peer))
        : Optional.empty();
  }

  private static void renew(Association association) {
    AssociationState state = association.associationState();
    while (state.isQuarantined() && !association.swapState(state, AssociationState.apply())) {
      state = association.associationState();
    }
    try {
      END.invoke(association);
    } catch (IllegalAccessException | InvocationTargetException failed) {
      throw new IllegalStateException(failed);
    }
  }

  private static Method method(String name) {
    try {
      Method method = Association.class.getDeclaredMethod(name);
      method.setAccessible(true);
      return method;
    } catch (NoSuchMethodException otherPekko) {
      throw new IllegalStateException(otherPekko);
    }
  }
}
