package io.conclave.testkit.golden;

import io.conclave.testkit.golden.ReplayResult.Mismatch;
import io.conclave.testkit.wire.Readiness;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replays recordings over HTTP and compares byte for byte, apart from what may differ between two
 * servers: indexes are offsets from the start, identifiers and times are placeholders. Sleeps in a
 * recording pass on the clock of the server. Safe for several threads, each with a server of its
 * own.
 */
public final class GoldenReplay {
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STATISTICS_TIMEOUT = Duration.ofSeconds(30);
  private static final int POLL_MILLIS = 50;
  private static final Pattern OFFSET = Pattern.compile("<idx:\\+(\\d+)>");

  private final ExpectedDifferences expected;
  private final Set<String> ignoredHeaders;
  private final Duration settle;

  /**
   * Prepares replays.
   *
   * @param expected the steps that differ on purpose; one that does not differ is a mismatch too
   * @param ignoredHeaders names in lower case that are not compared
   * @param settle how long the index of a fresh server must rest before it counts as started
   */
  public GoldenReplay(ExpectedDifferences expected, Set<String> ignoredHeaders, Duration settle) {
    this.expected = expected;
    this.ignoredHeaders = Set.copyOf(ignoredHeaders);
    this.settle = settle;
  }

  /**
   * Starts the server, replays the recording, and leaves the server running.
   *
   * @throws TimeoutException when the server does not become ready within three minutes
   * @throws IllegalStateException when it ends by itself, or holds keys already
   */
  public ReplayResult replay(GoldenFile file, ServerUnderTest server)
      throws IOException, InterruptedException, TimeoutException {
    server.start(file.serverArguments());
    long start = awaitReady(server);
    requireFresh(server);
    IndexOffsets indexes = new IndexOffsets(start);
    Placeholders placeholders = new Placeholders(server.clientUrl(), server.peerUrl(), indexes);
    try (GoldenPlayer player =
        new GoldenPlayer(server, placeholders, kill -> restart(server, kill))) {
      Tally tally = new Tally(file.scenario(), placeholders, server);
      for (GoldenStep step : file.steps()) {
        boolean differs = expected.reason(file.scenario(), step.number()).isPresent();
        Optional<GoldenPlayer.Played> played = play(player, step, differs);
        var deadline = Deadline.after(STATISTICS_TIMEOUT);
        while (!differs
            && readsStatistics(step)
            && !tally.differences(step, played).isEmpty()
            && !deadline.hasPassed()) {
          Thread.sleep(POLL_MILLIS);
          played = play(player, step, false);
        }
        tally.add(step, played);
        tally.scheduled(step.length());
      }
      return new ReplayResult(
          file.scenario(), tally.matched, tally.differAsListed, tally.mismatches);
    }
  }

  /**
   * A server counts a watch some time after it has begun or ended, so the replay waits for that.
   */
  private static boolean readsStatistics(GoldenStep step) {
    return step.describe().equals("GET /v2/stats/store");
  }

  private static Optional<GoldenPlayer.Played> play(
      GoldenPlayer player, GoldenStep step, boolean differs) throws InterruptedException {
    try {
      return player.play(step, differs);
    } catch (IOException e) {
      return Optional.of(GoldenPlayer.Played.of(StepResult.of("error", e.toString())));
    }
  }

  /** Waits until the server has published its name again, which takes an index at each start. */
  private void restart(ServerUnderTest server, boolean kill)
      throws IOException, InterruptedException {
    try {
      long before = awaitReady(server);
      server.restart(kill);
      var deadline = Deadline.after(READY_TIMEOUT);
      // The index is 0 where authentication hides it.
      while (awaitReady(server) == before && before > 0 && !deadline.hasPassed()) {
        Thread.sleep(POLL_MILLIS);
      }
    } catch (TimeoutException e) {
      throw new IOException("not ready after a restart", e);
    }
  }

  private long awaitReady(ServerUnderTest server) throws TimeoutException, InterruptedException {
    try {
      return Readiness.await(server.clientUrl(), settle, READY_TIMEOUT, server::requireAlive);
    } catch (TimeoutException e) {
      TimeoutException withLog = new TimeoutException(e.getMessage() + server.lastWords());
      withLog.initCause(e);
      throw withLog;
    }
  }

  private static void requireFresh(ServerUnderTest server) throws IOException {
    String root =
        WireConnection.exchange(server.clientUrl(), WireRequest.get("/v2/keys/"), READY_TIMEOUT)
            .body()
            .utf8();
    if (root.contains("\"nodes\"")) {
      throw new IllegalStateException("the server is not fresh, it holds keys already");
    }
  }

  /** Compares and counts while a recording is replayed. */
  private final class Tally {
    private final String scenario;
    private final Placeholders placeholders;
    private final List<Mismatch> mismatches = new ArrayList<>();
    private final ServerUnderTest server;
    private final Instant start;
    private Duration scheduled = Duration.ZERO;
    private int matched;
    private int differAsListed;

    /** Offset of the newest write of a v1 recording. */
    private long newest;

    Tally(String scenario, Placeholders placeholders, ServerUnderTest server) {
      this.server = server;
      this.start = server.now();
      this.scenario = scenario;
      this.placeholders = placeholders;
    }

    void add(GoldenStep step, Optional<GoldenPlayer.Played> played) {
      compare(step, played);
      if (step instanceof GoldenStep.Exchange exchange) {
        noteWrite(exchange);
      }
    }

    /** In recordings of v1 a write that was refused by the store took an index, too. */
    private void noteWrite(GoldenStep.Exchange exchange) {
      StepResult recorded = exchange.answer();
      boolean writes = !exchange.request().method().equals("GET");
      if (writes && exchange.request().path().startsWith("/v1/keys/")) {
        if (recorded.isWritten()) {
          newest = writtenAt(recorded).orElse(newest);
        } else if (recorded.isRefusedByOldStore()) {
          newest++;
          placeholders.indexes().skip(newest);
        }
      }
    }

    private void compare(GoldenStep step, Optional<GoldenPlayer.Played> played) {
      List<String> differences = differences(step, played);
      if (step.expected().isEmpty() && differences.isEmpty()) {
        return;
      }
      Optional<String> reason = expected.reason(scenario, step.number());
      if (reason.isPresent() && differences.isEmpty()) {
        String wrong = "matches, but is listed as different: " + reason.get();
        mismatches.add(new Mismatch(step.number(), step.describe(), List.of(wrong)));
      } else if (reason.isPresent()) {
        differAsListed++;
        played.ifPresent(actual -> leaveOut(step, actual.answer()));
      } else if (differences.isEmpty()) {
        matched++;
      } else {
        mismatches.add(new Mismatch(step.number(), step.describe(), differences));
      }
    }

    private List<String> differences(GoldenStep step, Optional<GoldenPlayer.Played> played) {
      StepResult want = step.expected().orElse(StepResult.NOTHING);
      StepResult got = played.map(GoldenPlayer.Played::answer).orElse(StepResult.NOTHING);
      List<String> differences =
          new ArrayList<>(want.differences(got, ignoredHeaders, lagSeconds()));
      differences.addAll(placeholders.takeNotes());
      played.ifPresent(actual -> differences.addAll(actual.complaints()));
      return differences;
    }

    /** Adds time that the recording itself let pass. */
    void scheduled(Duration length) {
      scheduled = scheduled.plus(length);
    }

    /** How far this replay is behind the recording, which took hardly longer than its pauses. */
    private long lagSeconds() {
      return Duration.between(start, server.now()).minus(scheduled).toSeconds();
    }

    /**
     * Adjusts the offsets for a write that, on purpose, only one of the two servers has executed.
     */
    private void leaveOut(GoldenStep step, StepResult got) {
      if (!(step instanceof GoldenStep.Exchange exchange)
          || exchange.request().method().equals("GET")) {
        return;
      }
      if (exchange.answer().isAtLeast(400) && got.isWritten()) {
        IndexOffsets indexes = placeholders.indexes();
        writtenAt(got).map(indexes::indexAt).ifPresent(indexes::ignore);
      } else if (exchange.answer().isWritten() && got.isAtLeast(400)) {
        writtenAt(exchange.answer()).ifPresent(placeholders.indexes()::skip);
      }
    }

    /** Returns the offset of the write with this response. v1 reports it only in the body. */
    private static Optional<Long> writtenAt(StepResult recorded) {
      String told = recorded.headers().getOrDefault("x-etcd-index", recorded.body().orElse(""));
      Matcher offset = OFFSET.matcher(told);
      return offset.find() ? Optional.of(Long.parseLong(offset.group(1))) : Optional.empty();
    }
  }
}
