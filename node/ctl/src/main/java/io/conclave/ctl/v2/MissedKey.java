package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import java.util.List;
import java.util.Optional;

/** Looks in the v3 API for a key that a v2 {@code get} could not read. */
final class MissedKey {

  private static final String HINT =
      "\nThis key exists in the v3 API. Read it with: ETCDCTL_API=3 conclavectl get ";

  private MissedKey() {}

  /**
   * Returns the v3 key with exactly this name, unless the user has chosen v2.
   *
   * @throws Failure {@code missed} otherwise, also after a problem with the lookup. It gets a hint
   *     if v3 has the key with or without a leading slash, because v2 treats both spellings alike.
   *     A key that the user may read only in v3 is reported as missing instead of refused.
   */
  static KeyEvent read(Failure missed, String key, boolean quorum, Cluster cluster, Console console)
      throws Failure {
    Failure failure = missed;
    Cluster quiet = cluster.withoutDebug();
    try (Client client = quiet.v3Client()) {
      if (quiet.reportsV3() && client.reachesMember()) {
        for (String spelling : List.of(key, key.startsWith("/") ? key.substring(1) : "/" + key)) {
          boolean isWanted = spelling.equals(key) && ApiChoice.isAutomatic(console);
          RangeResponse response =
              client.call(KvService.RANGE, new RangeRequest().key(spelling).serializable(!quorum));
          List<KeyValue> found = response.kvs();
          if (!found.isEmpty()) {
            if (isWanted) {
              return KeyEvent.ofV3(
                  "get", found.getFirst(), Optional.empty(), response.headerOrEmpty(), client);
            }
            failure =
                new Failure(missed.status(), failure.getMessage() + HINT + forShell(spelling));
            break;
          }
          if (isWanted && !key.startsWith("/") && missed instanceof KeyCommands.Unauthorized) {
            failure = notFound(key, response);
          }
        }
      }
    } catch (Failure noV3) {
      throw failure;
    }
    throw failure;
  }

  private static Failure notFound(String key, RangeResponse response) {
    long revision = response.headerOrEmpty().revision();
    return Failure.error(Failure.SERVER, "100: Key not found (" + key + ") [" + revision + "]");
  }

  private static String forShell(String key) {
    String word = TerminalText.shellWord(Bytes.utf8(key));
    return key.startsWith("-") ? "-- " + word : word;
  }
}
