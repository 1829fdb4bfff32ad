package io.conclave.member.peer;

import io.conclave.metrics.Metrics;
import io.conclave.metrics.PeerMetrics;
import io.conclave.metrics.PeerMetrics.Traffic;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the I/O for {@link PeerHandshakes}: sends messages to peers and saves the pins. Messages go
 * over {@link PeerStreams}, or over Artery where no stream is connected. Greetings are sent by
 * actor selection, because Artery's plain messages don't reach the successor of a peer that stopped
 * gracefully (architecture, "Assumptions about libraries").
 */
public final class PeerTransport implements PeerHandshakes.Effects {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

  private final ActorSystem<?> system;
  private final PeerDirectory directory;
  private final PinStore pins;
  private final PeerStreams streams;
  private final Predicate<String> mayReach;
  private final BooleanSupplier isMoving;
  private final Release release;
  private final Predicate<MemberId> isReachable;
  private final PeerMetrics metrics;
  private final Executor files;
  private final Consumer<Boolean> onPinsSaved;
  private final Consumer<SelfRefused> onSelfRefused;
  private final Set<String> warned = new HashSet<>();

  /**
   * Whether the last save failed. Saves run one at a time, so only one thread writes it at once.
   */
  private volatile boolean failing;

  /**
   * The cluster does not accept this process, which must end (exit code 13, or 0 if it was
   * removed).
   */
  public record SelfRefused(IdentityRefusal why, String text) {}

  /**
   * @param mayReach whether messages to an address are sent instead of dropped
   * @param isReachable whether a member has sent a message lately; used only for the metrics
   * @param files the executor for the blocking calls to {@code pins}
   * @param onPinsSaved called on {@code files} after each save, with whether it succeeded
   * @param onSelfRefused called when the process has to exit
   */
  public PeerTransport(
      ActorSystem<?> system,
      PeerDirectory directory,
      PinStore pins,
      PeerStreams streams,
      Predicate<String> mayReach,
      BooleanSupplier isMoving,
      Release release,
      Predicate<MemberId> isReachable,
      Executor files,
      Consumer<Boolean> onPinsSaved,
      Consumer<SelfRefused> onSelfRefused) {
    this.system = system;
    this.directory = directory;
    this.pins = pins;
    this.streams = streams;
    this.mayReach = mayReach;
    this.isMoving = isMoving;
    this.release = release;
    this.isReachable = isReachable;
    this.metrics = Metrics.of(system).peers;
    this.files = files;
    this.onPinsSaved = onPinsSaved;
    this.onSelfRefused = onSelfRefused;
  }

  /**
   * Sends to the member at {@code address}, whatever its boot. This also lifts the quarantine of an
   * earlier boot.
   */
  @Override
  public void send(String address, Boot receiver, PeerMessage message) {
    if (!mayReach.test(address)) {
      return;
    }
    Adapter.toClassic(system)
        .actorSelection(PeerAddress.path(address, PeerLane.GREETINGS_PATH))
        .tell(
            new PeerEnvelope(directory.origin(), receiver, 0, message),
            org.apache.pekko.actor.ActorRef.noSender());
  }

  /** Artery reports no failure, so a greeting to an unreachable member counts as one. */
  @Override
  public void greet(MemberId member, String address, PeerMessage.Greeting greeting) {
    if (!isReachable.test(member)) {
      metrics.of(member.toString()).sendFailures().increment();
    }
    send(address, Boot.NONE, greeting);
  }

  @Override
  public boolean isMoving() {
    return isMoving.getAsBoolean();
  }

  @Override
  public void reconnect(String address) {
    ArteryConnections.renew(Adapter.toClassic(system), address);
    streams.reconnect(address);
  }

  @Override
  public void reconnectExcept(Set<String> addresses) {
    ArteryConnections.renewExcept(Adapter.toClassic(system), addresses);
  }

  @Override
  public BiConsumer<PeerLane, PeerEnvelope> connect(MemberId member, Boot boot, String address) {
    LOG.atDebug()
        .addKeyValue("peer", member)
        .addKeyValue("address", PeerAddress.forDisplay(address))
        .addKeyValue("boot", boot.counter())
        .log("completed the handshake with a peer");
    send(address, boot, new PeerMessage.Note(new HandshakeNote.Runs(release)));
    ActorRefResolver resolver = ActorRefResolver.get(system);
    Map<PeerLane, ActorRef<PeerEnvelope>> targets = new EnumMap<>(PeerLane.class);
    for (PeerLane lane : PeerLane.values()) {
      targets.put(lane, resolver.resolveActorRef(PeerAddress.path(address, lane.path(boot))));
    }
    Traffic traffic = metrics.of(member.toString());
    streams.connect(address, boot, traffic);
    return (lane, envelope) -> {
      if (mayReach.test(address)
          && !streams.send(address, lane, envelope)
          && suitsArtery(envelope)) {
        targets.get(lane).tell(envelope);
        if (isReachable.test(member)) {
          traffic.sentBytes().add(PeerEnvelopeCodec.encode(envelope).length());
        } else {
          traffic.sendFailures().increment();
        }
      }
    };
  }

  /** Artery queues messages, and a late fitness report would pass for a current one. */
  private static boolean suitsArtery(PeerEnvelope envelope) {
    return !(envelope.message() instanceof PeerMessage.FitnessReport);
  }

  @Override
  public void save(Pins changed) {
    files.execute(() -> onPinsSaved.accept(trySave(changed)));
  }

  /**
   * Saves the pins and returns whether that succeeded. Only the first of consecutive failures is
   * logged, since a full disk causes one each second.
   */
  private boolean trySave(Pins changed) {
    try {
      pins.save(changed);
      failing = false;
    } catch (IOException failed) {
      if (!failing) {
        LOG.atWarn()
            .addKeyValue("reason", failed)
            .log(
                "could not save the identities of peers: new and restarted peers are not accepted"
                    + " until saving succeeds");
      }
      failing = true;
    }
    return !failing;
  }

  @Override
  public void runs(MemberId peer, Release theirs) {
    if (theirs.isBefore(release) || release.isBefore(theirs)) {
      LOG.atInfo()
          .addKeyValue("peer", peer)
          .addKeyValue("release", theirs.name())
          .log("a peer runs another release of Conclave");
    }
  }

  @Override
  public void refused(MemberId peer, IdentityRefusal why, String text) {
    warnOnce(peer, why, "refused the handshake of a peer: " + text);
  }

  @Override
  public void refusedBy(MemberId peer, IdentityRefusal why, String text) {
    warnOnce(peer, why, "a peer refuses this member: " + text);
  }

  @Override
  public void exit(IdentityRefusal why, String message) {
    onSelfRefused.accept(new SelfRefused(why, message));
  }

  /** Logs each distinct refusal once. Refusals repeat every second until the cause is fixed. */
  private void warnOnce(MemberId peer, IdentityRefusal why, String text) {
    if (warned.size() >= Pins.MEMBERS_MAX) {
      warned.clear();
    }
    if (warned.add(peer + text)) {
      LOG.atWarn().addKeyValue("peer", peer).addKeyValue("reason", why).log(text);
    }
  }
}
