package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.faults.SystemdHost;
import java.util.Base64;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Fills the member on a host with values of 700 bytes, which it keeps in its heap. */
final class FullStore {
  private static final int KEYS_PER_TRANSACTION = 100;

  private FullStore() {}

  /** Writes new keys until the member refuses one for lack of space, and returns their number. */
  static int fill(SystemdHost host) throws Exception {
    var value = new byte[700];
    new Random(1).nextBytes(value);
    // Digits are valid Base64. The script replaces @ with eight of them.
    String encoded = Base64.getEncoder().encodeToString(value);
    host.write(
        "transaction.json",
        IntStream.range(0, KEYS_PER_TRANSACTION)
            .mapToObj(key ->
                "{\"requestPut\":{\"key\":\"@%04d\",\"value\":\"%s\"}}".formatted(key, encoded))
            .collect(Collectors.joining(",", "{\"success\":[", "]}")));
    String accepted =
        host.run(
            """
            accepted=0
            while sed "s/@/$(printf %08d $accepted)/g" transaction.json |
              curl -sS --fail-with-body -m 120 -d @- 127.0.0.1:2379/v3/kv/txn >response 2>&1; do
              accepted=$((accepted + 1))
            done
            echo $accepted
            """);
    String refusal = host.run("cat response");
    assertTrue(
        refusal.contains("database space exceeded"), accepted + " transactions, then " + refusal);
    return Integer.parseInt(accepted) * KEYS_PER_TRANSACTION;
  }

  /** Waits for the member, and returns the number of its keys. */
  static int count(SystemdHost host) throws Exception {
    return Integer.parseInt(
        host.await(
            "etcdctl get --from-key '' --limit 1 -w fields >fields; sed -n 's/^\"Count\" : //p'"
                + " fields"));
  }
}
