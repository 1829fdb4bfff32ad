package io.conclave.testkit.siege;

import io.conclave.base.Bytes;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHead;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A well-behaved client that checks that the member keeps serving during a siege. Ten times a
 * second it sets one small key on its own connection, sending head and body separately as many
 * clients do, and retries until the write succeeds.
 */
final class Canary {
  private static final String KEY = "/v2/keys/canary";
  private static final int PAUSE_MILLIS = 100;
  private static final int RETRY_MILLIS = 10;
  private static final Duration READ_MAX = Duration.ofSeconds(5);

  /** Time of continuous failures after which a write is abandoned and reported. */
  private static final Duration GIVE_UP = Duration.ofSeconds(30);

  private final Duration waitMax;
  private final Consumer<String> findings;
  private final List<Long> waitMillis = new ArrayList<>();
  private Duration longestFair = Duration.ZERO;
  private WireConnection connection;
  private int refused;
  private int cutOff;
  private long acknowledged;

  /** The start of the current write; empty between writes. */
  private Optional<FairTime> trying = Optional.empty();

  /**
   * @param waitMax limit for one write, measured in the member's {@link FairTime}
   * @param findings receives a message for each write that took longer
   */
  Canary(Duration waitMax, Consumer<String> findings) {
    this.waitMax = waitMax;
    this.findings = findings;
  }

  /** Writes until the thread is interrupted or the member ends. */
  void run(MemberProcess member) {
    try {
      while (member.isAlive()) {
        set(member);
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException ended) {
      trying
          .map(begun -> begun.until(FairTime.now(member.pid())))
          .filter(fair -> fair.compareTo(waitMax) > 0)
          .ifPresent(fair -> findings.accept("a small PUT did not succeed in " + fair));
      Thread.currentThread().interrupt();
    } finally {
      disconnect();
    }
  }

  /**
   * Returns a finding if the restarted member has neither the last acknowledged value nor the next
   * one.
   */
  Optional<String> lost(MemberProcess member) throws IOException {
    if (acknowledged == 0) {
      return Optional.of("no small PUT ever succeeded");
    }
    WireRequest get = WireRequest.get(KEY + "?quorum=true");
    String answer = WireConnection.exchange(member.clientUrl(), get, GIVE_UP).body().utf8();
    boolean kept = answer.contains(value(acknowledged)) || answer.contains(value(acknowledged + 1));
    return kept
        ? Optional.empty()
        : Optional.of("acknowledged " + value(acknowledged) + ", now " + answer.strip());
  }

  /** Returns a line with the latencies and retries of the writes. */
  String summary() {
    List<Long> sorted = waitMillis.stream().sorted().toList();
    return sorted.isEmpty()
        ? "no small PUT succeeded"
        : "%d small PUTs: median %d ms, longest %d ms (%d ms excluding other load on the machine); retried after %d refusals and %d broken connections"
            .formatted(
                sorted.size(),
                sorted.get(sorted.size() / 2),
                sorted.getLast(),
                longestFair.toMillis(),
                refused,
                cutOff);
  }

  private void set(MemberProcess member) throws InterruptedException {
    FairTime begun = FairTime.now(member.pid());
    trying = Optional.of(begun);
    String answer = trySet(member);
    String refusal = answer;
    while (!answer.isEmpty() && member.isAlive()) {
      if (begun.until(FairTime.now(member.pid())).compareTo(GIVE_UP) > 0) {
        findings.accept("a small PUT fails for 30 s: " + answer);
        trying = Optional.empty();
        return;
      }
      refusal = answer;
      Thread.sleep(RETRY_MILLIS);
      answer = trySet(member);
    }
    trying = Optional.empty();
    if (answer.isEmpty()) {
      acknowledged++;
      FairTime ended = FairTime.now(member.pid());
      Duration fair = begun.until(ended);
      waitMillis.add((ended.nanos() - begun.nanos()) / 1_000_000);
      longestFair = fair.compareTo(longestFair) > 0 ? fair : longestFair;
      if (fair.compareTo(waitMax) > 0) {
        findings.accept(
            "a small PUT took %d ms, %d ms excluding other load on the machine%s"
                .formatted(
                    waitMillis.getLast(),
                    fair.toMillis(),
                    refusal.isEmpty() ? "" : ", last refusal: " + refusal));
      }
    }
  }

  /** Tries the write once. Returns the reason for its failure, or an empty string on success. */
  private String trySet(MemberProcess member) throws InterruptedException {
    try {
      if (connection == null) {
        connection = WireConnection.open(member.clientUrl(), READ_MAX);
      }
      String form = "value=" + value(acknowledged + 1);
      String head =
          "PUT %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n"
              .formatted(KEY, form.length());
      connection.offer(Bytes.utf8(head), READ_MAX);
      connection.offer(Bytes.utf8(form), READ_MAX);
      WireHead answer = connection.readHead();
      String body = connection.readBody().utf8();
      if (answer.status() < 300 && body.contains(value(acknowledged + 1))) {
        return "";
      }
      WrongResponse.check(
          WrongResponse.isUnavailableStatus(answer.status(), body),
          "a small PUT got " + answer.status() + " " + body.strip());
      refused++;
      return answer.status() + " " + body.strip();
    } catch (IOException e) {
      WrongResponse.checkUnavailable(e);
      cutOff++;
      disconnect();
      return e.toString();
    }
  }

  private void disconnect() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  /** Returns a value of constant length, so that a member whose key memory is full accepts it. */
  private static String value(long number) {
    return "canary-%012d".formatted(number);
  }
}
