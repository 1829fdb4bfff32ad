package io.conclave.http;

import com.typesafe.config.Config;
import io.conclave.raft.core.Sizes;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.SettingsReader;
import java.time.Duration;
import java.util.List;

/**
 * Limits and times of the HTTP servers; each is explained at its key in {@code reference.conf}.
 *
 * @param connectionsMax open at one time, of one server
 * @param idleTimeout after which a connection without a request is closed
 * @param stopGrace how long requests in progress may take when the server stops
 * @param slowRequest from which on the log names a request
 * @param formBytesMax of a form body
 * @param headerBytesMax of a header that means something
 * @param headsBytesMax of all large heads of requests that one server is reading or answering
 * @param bodiesBytesMax of all bodies that one server is reading
 * @param keyBytesMax of a key
 * @param keyDepthMax components of a key
 * @param valueBytesMax of a value
 * @param answersBytesMax of all large answers that are being made or sent
 * @param watchQueueEvents events that wait for one slow reader
 * @param watchBytesMax of all events that wait for slow readers
 * @param corsOrigins as {@code --cors} gives them
 * @param auth false to let everybody do everything, whatever the cluster's users are
 * @param rightsValid how long users' rights count at a member that knows no leader
 * @param clientCertUsers whether the common name of a client's certificate is a user's
 * @param ui whether there is a page to look at the keys and members with
 * @param v3 whether the API of etcd 3 is served, too
 * @param v3Api the settings of that API
 */
public record HttpSettings(
    int connectionsMax,
    Duration idleTimeout,
    Duration stopGrace,
    Duration slowRequest,
    int formBytesMax,
    int headerBytesMax,
    long headsBytesMax,
    long bodiesBytesMax,
    int keyBytesMax,
    int keyDepthMax,
    int valueBytesMax,
    long answersBytesMax,
    int watchQueueEvents,
    long watchBytesMax,
    List<String> corsOrigins,
    boolean auth,
    Duration rightsValid,
    boolean clientCertUsers,
    boolean ui,
    boolean v3,
    V3Settings v3Api) {
  private static final Duration LONGEST = Duration.ofDays(1);

  private static final int REFUSED_MAX = 256;
  private static final int REFUSED_PART = 8;

  public HttpSettings {
    corsOrigins = List.copyOf(corsOrigins);
  }

  /**
   * @param root the whole configuration
   * @throws InvalidSettings naming every bad key
   */
  public static HttpSettings from(Config root) {
    SettingsReader reader = new SettingsReader(root, "conclave.http");
    int formBytesMax = (int) reader.bytes("form-bytes-max", 1, Sizes.VALUE_MAX);
    HttpSettings settings =
        new HttpSettings(
            reader.integer("connections-max", 1, 1_000_000),
            reader.duration("idle-timeout", Duration.ofSeconds(1), LONGEST),
            reader.duration("stop-grace", Duration.ZERO, Duration.ofMinutes(1)),
            reader.duration("slow-request", Duration.ofMillis(1), LONGEST),
            formBytesMax,
            (int) reader.bytes("pekko-server.parsing.max-header-value-length", 1, 64 << 10),
            reader.bytesOrShare("heads-bytes-max", 1, 1L << 40),
            reader.bytesOrShare("bodies-bytes-max", formBytesMax + 1L, 1L << 40),
            (int) reader.bytes("key-bytes-max", 1, Sizes.KEY_MAX),
            reader.integer("key-depth-max", 1, 100_000),
            (int) reader.bytes("value-bytes-max", 1, Sizes.VALUE_MAX),
            reader.bytesOrShare("answers-bytes-max", 1, Integer.MAX_VALUE),
            reader.integer("watch-queue-events", 1, 1_000_000),
            reader.bytes("watch-bytes-max", 1, 1L << 40),
            List.of(reader.text("cors").split(",", -1)),
            reader.flag("auth"),
            reader.duration("rights-valid", Duration.ofSeconds(4), Duration.ofDays(365)),
            reader.flag("client-cert-users"),
            reader.flag("ui"),
            reader.flag("v3"),
            V3Settings.from(reader));
    reader.finish();
    return settings;
  }

  /**
   * The same with no more connections at one time, those included that are told that they are too
   * many, than {@code descriptors} allow.
   */
  public HttpSettings within(int descriptors) {
    long fitting = Math.max(descriptors * (long) REFUSED_PART / (REFUSED_PART + 1), 1);
    fitting = Math.max(fitting, (long) descriptors - REFUSED_MAX);
    return new HttpSettings(
        (int) Math.min(connectionsMax, fitting),
        idleTimeout,
        stopGrace,
        slowRequest,
        formBytesMax,
        headerBytesMax,
        headsBytesMax,
        bodiesBytesMax,
        keyBytesMax,
        keyDepthMax,
        valueBytesMax,
        answersBytesMax,
        watchQueueEvents,
        watchBytesMax,
        corsOrigins,
        auth,
        rightsValid,
        clientCertUsers,
        ui,
        v3,
        v3Api);
  }

  /** The limit on any request message of the v3 API. */
  public int messageBytesMax() {
    return Math.min(formBytesMax, v3Api.messageBytesMax());
  }

  /** Connections beyond the limit that still get a sentence. */
  int refusedMax() {
    return Math.clamp(connectionsMax / REFUSED_PART, 1, REFUSED_MAX);
  }
}
