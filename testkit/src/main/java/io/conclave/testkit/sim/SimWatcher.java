package io.conclave.testkit.sim;

import static io.conclave.testkit.sim.SafetyChecker.check;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A simulated v3 client that watches a key range and checks that it receives every change once and
 * in order, whatever happens to the members. After a disconnect it resumes at a random member.
 */
final class SimWatcher {
  private static final long STEP_MICROS = 30_000;
  private static final int COMPACTIONS = 200;
  private static final List<KeyRange> RANGES =
      List.of(
          KeyRange.ALL,
          new KeyRange(Bytes.utf8("/r/"), Bytes.utf8("/r0")),
          new KeyRange(Bytes.utf8("/t/"), Bytes.utf8("/t/5")),
          KeyRange.of(Bytes.utf8("/t/7")));

  private final SimCluster cluster;
  private final RandomGenerator random;
  private final KeyRange keys;
  private final boolean compacts;

  /** The member to which the client is connected. */
  private Optional<SimMember> member = Optional.empty();

  private Predicate<SimHost> isEndpoint = host -> true;
  private WatchStream stream;
  private boolean woken;

  /** Whether the watch has caught up with its member at least once. */
  private boolean synced;

  /** The first revision not received yet; 0 before the first response. */
  private long next;

  /** The keys as rebuilt from the received changes; empty if some changes were missed. */
  private Optional<TreeMap<Bytes, KeyValue>> copy = Optional.empty();

  /** The changes received so far of a fragmented response. */
  private final List<KeyChange> parts = new ArrayList<>();

  /**
   * @param random a separate generator, so that watching does not alter the rest of the run
   * @param compacts whether the client occasionally compacts the history
   */
  SimWatcher(SimCluster cluster, RandomGenerator random, int number, boolean compacts) {
    this.cluster = cluster;
    this.random = random;
    this.keys = RANGES.get(number % RANGES.size());
    this.compacts = compacts;
  }

  void begin() {
    cluster.clock.after(1 + random.nextLong(2 * STEP_MICROS), this::step);
  }

  /** Whether the client has received everything up to the newest revision. */
  boolean isUpToDate() {
    return next > cluster.changes.newest();
  }

  /** Limits the client to these running hosts, and disconnects it from any other. */
  void useOnly(List<SimHost> hosts) {
    isEndpoint = hosts::contains;
    if (member.isPresent() && hosts.stream().map(SimHost::member).noneMatch(member.get()::equals)) {
      stream.close();
      member = Optional.empty();
    }
  }

  @Override
  public String toString() {
    return "before revision %d at %s"
        .formatted(
            next,
            member.map(at -> "member " + at.directory().origin().member()).orElse("no member"));
  }

  private void step() {
    begin();
    if (member.isEmpty() || !member.get().isRunning() || random.nextInt(50) == 0) {
      connect();
    } else if (random.nextInt(4) > 0) { // else simulate a slow reader
      read();
    }
  }

  private void connect() {
    member.ifPresent(left -> stream.close());
    member = Optional.empty();
    parts.clear();
    synced = false;
    List<SimHost> up = cluster.up().stream().filter(isEndpoint).toList();
    SimHost host = up.isEmpty() ? null : up.get(random.nextInt(up.size()));
    if (host == null
        || host.member().keySpace().tree().commandVersion() < CommandVersion.LEASE.number) {
      return;
    }
    member = Optional.of(host.member());
    if (copy.isEmpty() && random.nextBoolean()) {
      readAll(host.member().watches().newest());
    }
    stream = host.member().watches().open(() -> woken = true);
    stream.create(new WatchSpec(0, keys, true, true, true, random.nextBoolean(), false), next);
    woken = true;
    cluster.tally.count(CountedEvent.WATCH_BEGUN);
    if (compacts && random.nextInt(COMPACTIONS) < 10) {
      int behind = random.nextInt(100);
      long revision = Math.max(1, cluster.changes.newest() - (behind % 2 == 0 ? 0 : behind));
      Bytes command = CommandCodec.encode(new Command.Compact(revision));
      long deadline = cluster.clock.nowMicros() + cluster.plan.electionMicros();
      host.member().submit(new Request.Propose(command, deadline * 1000, Operator.IGNORED));
    }
  }

  /** Lists the keys and watches from that revision on, as clients do at first or after a gap. */
  private void readAll(KeySpace tree) {
    copy = Optional.of(new TreeMap<>());
    keys(tree).forEach(found -> copy.get().put(found.key(), found));
    next = tree.revision() + 1;
  }

  private List<KeyValue> keys(KeySpace tree) {
    Outcome.Operated read = (Outcome.Operated) tree.read(KeyOperation.Range.of(keys));
    return ((KeyResult.Found) read.result()).keys();
  }

  /** Reads a random number of responses. */
  private void read() {
    if (random.nextInt(5) == 0) {
      stream.requestProgress();
      woken = true;
    }
    for (int left = 1 + random.nextInt(20); woken && left > 0 && member.isPresent(); left--) {
      Optional<WatchResponse> response = stream.next();
      response.ifPresent(this::receive);
      stream.takePageRequest().ifPresent(request -> stream.pageLoaded(request.load()));
      woken = response.isPresent() || stream.isBehind();
      synced |= !woken;
    }
  }

  private void receive(WatchResponse response) {
    switch (response) {
      case WatchResponse.Created(long id, long revision) -> next = next == 0 ? revision + 1 : next;
      case WatchResponse.Changes(
              long id,
              long revision,
              var changes,
              boolean old,
              boolean more) -> {
        parts.addAll(changes);
        if (!more) {
          receive(parts, revision);
          parts.clear();
        }
      }
      case WatchResponse.Progress(long id, long revision) -> {
        cluster.tally.count(CountedEvent.WATCH_PROGRESS);
        receive(List.of(), revision);
      }
      case WatchResponse.Canceled(long id, long revision, long compacted, String reason) -> {
        check(
            compacted > next,
            "a watch from revision %d is canceled, though the compact revision is only %d",
            next,
            compacted);
        checkMissedSomething(compacted);
        cluster.tally.count(CountedEvent.WATCH_COMPACTED);
        next = compacted;
        copy = Optional.empty();
        member = Optional.empty();
      }
      case WatchResponse.Refused refused ->
          throw new SafetyViolation("a watch is refused: " + refused);
    }
  }

  /** A watch may be canceled only if it has lost changes, or was not up to date. */
  private void checkMissedSomething(long compacted) {
    check(
        !cluster.changes.isGap(next, compacted),
        "a watch from %d is canceled, though nothing changed before %d",
        next,
        compacted);
    check(
        !synced
            || !cluster.changes.reaches(next)
            || member.orElseThrow().watches().hasSkipped(next)
            || !cluster.changes.between(next, compacted, keys).isEmpty(),
        "a watch that was up to date at %d is canceled by the compaction to %d",
        next - 1,
        compacted);
  }

  /** Checks and applies a response that covers all changes up to {@code revision}. */
  private void receive(List<KeyChange> changes, long revision) {
    check(
        changes.stream().allMatch(change -> change.revision() <= revision),
        "a watch receives %s in a response of the earlier revision %d",
        changes,
        revision);
    check(
        revision >= next - 1,
        "a watch at revision %d receives a response of the earlier revision %d",
        next - 1,
        revision);
    if (next > 0 && cluster.changes.reaches(next)) {
      List<KeyChange> wanted = cluster.changes.between(next, revision, keys);
      check(
          wanted.equals(changes),
          "a watch receives for revisions %d to %d:%n%s%nactual changes:%n%s",
          next,
          revision,
          changes,
          wanted);
    }
    next = Math.max(next, revision + 1);
    copy.ifPresent(known -> changes.forEach(change -> follow(known, change)));
    Optional<KeySpace> tree = cluster.changes.treeAt(revision);
    if (copy.isPresent() && tree.isPresent()) {
      check(
          keys(tree.get()).equals(List.copyOf(copy.get().values())),
          "a watcher that received all changes up to revision %d has the wrong keys %s",
          revision,
          copy.get().values());
    }
  }

  private static void follow(TreeMap<Bytes, KeyValue> known, KeyChange change) {
    change
        .now()
        .ifPresentOrElse(now -> known.put(change.key(), now), () -> known.remove(change.key()));
  }
}
