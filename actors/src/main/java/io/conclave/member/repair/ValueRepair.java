package io.conclave.member.repair;

import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerMessage.ValueRequest;
import io.conclave.member.peer.PeerMessage.ValueResponse;
import io.conclave.member.repair.DamageReport.Remedy;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Drives the {@link Scrub} and both sides of the repair protocol. It counts ticks, and reaches the
 * disk only through the {@link ValueStore}, so the simulator runs it too. Not thread-safe.
 */
public final class ValueRepair implements ValueFetcher.Port {
  /** Damage that remains is surveyed and requested again after this many ticks. */
  private static final int RETRY_TICKS = 6;

  /** Each this many damaged values prolong that pause by a tick. */
  private static final int VALUES_PER_TICK = 10_000;

  /** So do each this many keys, because a survey visits them all. */
  private static final int KEYS_PER_TICK = 20_000;

  /** Each survey reads this many damaged values again, because a read error can pass. */
  private static final int REREAD_VALUES = 256;

  private final RandomGenerator random;
  private final Environment member;
  private final ValueStore store;
  private final ValueServer server = new ValueServer();
  private final ValueFetcher fetcher;
  private final Report report;
  private final Scrub scrub;

  /** The number of damaged values after the last survey; -1 before the first one. */
  private long surveyed = -1;

  /** The number of times that a value had been found damaged before the last survey. */
  private long surveyedFindings;

  private long ticksUntilRetry;

  /** Learns about damage and its repair. */
  public interface Report {
    default void update(DamageSurvey survey, Remedy remedy) {}

    default void repaired(String file) {}

    default void copied(Scrub.Copied copied) {}
  }

  /**
   * The parts of the member that the repair uses.
   *
   * @param tree supplies the newest tree
   * @param isTreeCurrent whether that tree was built in this start of the Raft actors. Only then
   *     does it share its handles with the store
   * @param reachable supplies the members that have sent messages lately
   * @param discardHistory proposes to discard the histories up to an index; the proposal may fail
   */
  public record Environment(
      ValueStore store,
      PeerDirectory directory,
      Supplier<KeySpace> tree,
      BooleanSupplier isTreeCurrent,
      Supplier<? extends Set<MemberId>> reachable,
      LongConsumer discardHistory) {}

  public ValueRepair(Environment member, ScrubPace pace, RandomGenerator random, Report report) {
    this.member = member;
    this.random = random;
    this.report = report;
    this.store = member.store;
    this.fetcher = new ValueFetcher(store, this, random.nextLong(1, 1L << 48));
    this.scrub = new Scrub(store, member.tree, pace, report::copied);
  }

  /** Takes the next step, and may block on the disk. */
  public void tick() {
    server.tick();
    if (member.isTreeCurrent.getAsBoolean()) {
      findAndFetch();
    }
  }

  /** Handles an unchecked envelope that arrived on {@link PeerLane#VALUES}. */
  public void received(PeerEnvelope envelope) {
    if (member.directory.accept(PeerLane.VALUES, envelope)) {
      received(envelope.origin().member(), envelope.message());
    }
  }

  private void received(MemberId from, PeerMessage message) {
    switch (message) {
      case ValueRequest request -> respond(from, server.respond(request, tree()));
      case ValueResponse response -> fetcher.received(from, response);
      default -> {}
    }
  }

  /** The order ensures that damage is reported, with all of its file, before it is repaired. */
  private void findAndFetch() {
    List<DiskValue> awaited = fetcher.hasUrgent() ? List.of() : store.takeAwaited();
    scrub.tick();
    long damaged = store.usage().damagedValues();
    boolean isDue = damaged != surveyed || (damaged > 0 && --ticksUntilRetry <= 0);
    boolean surveys = store.findings() != surveyedFindings || (isDue && !fetcher.isInRound());
    List<DiskValue> remaining = surveys ? survey() : List.of();
    fetcher.tick();
    if ((!awaited.isEmpty() || !remaining.isEmpty()) && store.writeRepaired()) {
      fetcher.fetchFirst(awaited);
      if (!remaining.isEmpty() && !fetcher.isInRound()) {
        fetcher.beginRound(remaining);
      }
    }
  }

  /** Reports the damage, and returns the damaged values that are still needed. */
  private List<DiskValue> survey() {
    rereadSome();
    surveyedFindings = store.findings();
    List<DiskValue> damaged = store.damaged();
    DamageSurvey survey = new DamageSurvey(damaged, tree());
    store.forget(survey.unused());
    report.update(survey, remedy());
    if (remedy() == Remedy.OPERATOR) {
      survey.compactedUsesEnd().ifPresent(member.discardHistory);
    }
    surveyed = (long) damaged.size() - survey.unused().size();
    ticksUntilRetry = RETRY_TICKS + surveyed / VALUES_PER_TICK + tree().keyCount() / KEYS_PER_TICK;
    return damaged.stream().filter(store::isDamaged).toList();
  }

  private void rereadSome() {
    List<DiskValue> damaged = store.damaged();
    int first = damaged.isEmpty() ? 0 : random.nextInt(damaged.size());
    for (int i = 0; i < Math.min(damaged.size(), REREAD_VALUES); i++) {
      damaged.get((first + i) % damaged.size()).verify();
    }
  }

  private Remedy remedy() {
    if (!tree().supports(CommandVersion.VALUE_FILES)) {
      return Remedy.RESTART;
    }
    return tree().members().size() > 1 ? Remedy.PEERS : Remedy.OPERATOR;
  }

  private MemberId self() {
    return member.directory.origin().member();
  }

  @Override
  public KeySpace tree() {
    return member.tree.get();
  }

  @Override
  public List<MemberId> peers() {
    return remedy() == Remedy.RESTART
        ? List.of()
        : member.reachable.get().stream()
            .filter(peer -> !peer.equals(self()) && member.directory.peer(peer).isPresent())
            .toList();
  }

  @Override
  public void send(MemberId peer, ValueRequest request) {
    member.directory.peer(peer).ifPresent(link -> link.send(PeerLane.VALUES, request));
  }

  private void respond(MemberId peer, ValueResponse response) {
    member.directory.peer(peer).ifPresent(link -> link.send(PeerLane.VALUES, response));
  }

  @Override
  public void repaired(String file) {
    report.repaired(file);
  }
}
