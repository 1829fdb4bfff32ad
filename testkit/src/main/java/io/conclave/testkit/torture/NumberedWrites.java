package io.conclave.testkit.torture;

import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import tools.jackson.databind.JsonNode;

/**
 * Writes numbered keys through v2 and v3, and knows which of them a cluster must hold and may hold,
 * also after a restore. Thread-safe.
 */
final class NumberedWrites {
  private static final String DIRECTORY = "/torture/numbered";
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final int LARGE_EVERY = 11;
  private static final int LARGE_BYTES = 5_000;

  private final List<URI> members;

  /** Held during a write, so that no write is in flight while the expectations are replaced. */
  private final Semaphore turn = new Semaphore(1, true);

  private BitSet acknowledged = new BitSet();
  private BitSet sent = new BitSet();
  private int next;
  private long acknowledgedEver;

  /** The numbers that a cluster or backup must hold, and those that it may hold. */
  record Expected(BitSet required, BitSet possible) {
    /** Describes how {@code found} contradicts this expectation, if it does. */
    Optional<String> violation(BitSet found) {
      BitSet lost = copy(required);
      lost.andNot(found);
      BitSet revived = copy(found);
      revived.andNot(possible);
      return lost.isEmpty() && revived.isEmpty()
          ? Optional.empty()
          : Optional.of(
              "lacks the acknowledged writes %s, and has the undone writes %s"
                  .formatted(lost, revived));
    }
  }

  NumberedWrites(List<URI> members) {
    this.members = List.copyOf(members);
  }

  /** Sends the next write to the next member. */
  void write() {
    turn.acquireUninterruptibly();
    try {
      int number = begin();
      URI member = members.get(number / 2 % members.size());
      JsonResponse response =
          JsonResponse.of(WireConnection.exchange(member, request(number), WRITE_TIMEOUT));
      if (usesV2(number)
          ? response.expect().isDone()
          : V3Response.checked(response).expect().isOk()) {
        acknowledge(number);
      }
    } catch (IOException unknown) {
      // The write stays possible, but is not required.
      WrongResponse.checkUnavailable(unknown);
    } finally {
      turn.release();
    }
  }

  private synchronized int begin() {
    sent.set(next);
    return next++;
  }

  private synchronized void acknowledge(int number) {
    acknowledged.set(number);
    acknowledgedEver++;
  }

  synchronized long acknowledgedEver() {
    return acknowledgedEver;
  }

  /** Returns the writes that a read or backup must hold if it begins now. */
  synchronized BitSet required() {
    return copy(acknowledged);
  }

  /** Returns the writes that a read or backup may hold if it has ended by now. */
  synchronized BitSet possible() {
    return copy(sent);
  }

  /** Expects the content of a backup from now on. No member may be running. */
  void rewindTo(Expected backup) {
    turn.acquireUninterruptibly();
    synchronized (this) {
      acknowledged = copy(backup.required());
      sent = copy(backup.possible());
    }
    turn.release();
  }

  /**
   * Reads all keys at a member, and describes what is wrong with them.
   *
   * @throws IOException if the member does not serve the read
   */
  Optional<String> check(URI member) throws IOException {
    BitSet required = required();
    WireRequest all = V3Requests.post("kv/range", "{%s}", V3Requests.below(DIRECTORY));
    JsonResponse response = JsonResponse.of(WireConnection.exchange(member, all, READ_TIMEOUT));
    if (!V3Response.checked(response).expect().isOk()) {
      throw new IOException(member + " responded " + response);
    }
    BitSet found = new BitSet();
    for (JsonNode kv : response.body().path("kvs")) {
      String key = V3Requests.decode(kv.path("key"));
      int number = Integer.parseInt(key.substring(DIRECTORY.length() + 1));
      if (!V3Requests.decode(kv.path("value")).equals(value(number))) {
        return Optional.of("has a wrong value for " + key);
      }
      if (found.get(number)) {
        return Optional.of("lists " + key + " twice");
      }
      found.set(number);
    }
    return new Expected(required, possible()).violation(found);
  }

  private static WireRequest request(int number) {
    String key = DIRECTORY + "/" + number;
    return usesV2(number)
        ? WireRequest.form("PUT", "/v2/keys" + key, "value=" + value(number))
        : V3Requests.post(
            "kv/put",
            "{'key':'%s','value':'%s'}",
            V3Requests.encode(key),
            V3Requests.encode(value(number)));
  }

  private static boolean usesV2(int number) {
    return number % 2 == 0;
  }

  private static String value(int number) {
    return number + "x".repeat(number % LARGE_EVERY == 0 ? LARGE_BYTES : 1);
  }

  private static BitSet copy(BitSet numbers) {
    return numbers.get(0, numbers.length());
  }
}
