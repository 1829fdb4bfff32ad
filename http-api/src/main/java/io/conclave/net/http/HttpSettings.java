package io.conclave.net.http;

import com.typesafe.config.Config;
import io.conclave.net.clients.Limit;
import io.conclave.net.clients.SharedLimit;
import io.conclave.net.wire.Http2Limits;
import io.conclave.raft.core.Sizes;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.PlannedHeap;
import io.conclave.settings.SettingsReader;
import io.conclave.settings.v3.V3Settings;
import java.time.Duration;
import java.util.List;

/**
 * The limits and timeouts of the HTTP servers. Each is explained at its key in {@code
 * reference.conf}.
 *
 * @param connectionsMax maximum number of open connections of one server
 * @param spareConnections how many more may be open, for smaller clients, probes and error
 *     responses
 * @param idleTimeout time after which a connection without a request is closed
 * @param stopGrace time that requests in progress get to finish when the server stops
 * @param http2 the limits of each HTTP/2 connection
 * @param slowRequest duration from which a request is logged as slow
 * @param formBytesMax maximum size of a form body
 * @param headerBytesMax maximum size of a header that the server interprets
 * @param headsBytesMax budget for all large request heads that one server is reading or handling
 * @param bodiesBytesMax budget for all request bodies that one server is reading
 * @param keyBytesMax maximum size of a key
 * @param keyDepthMax maximum number of components in a key
 * @param valueBytesMax maximum size of a value
 * @param responsesBytesMax budget for all large responses that are being built or sent
 * @param watchQueueEvents maximum number of events that may wait for one slow watch
 * @param watchBytesMax budget for the event log of watches, and for the texts being sent
 * @param corsOrigins the allowed origins, from {@code --cors}
 * @param auth false to permit every request, regardless of the cluster's users
 * @param rightsValid how long users' permissions stay valid on a member that knows no leader
 * @param clientCertUsers whether the common name of a client certificate identifies a user
 * @param access which requests are accepted, and how clients log in
 * @param ui whether the web page for browsing keys and members is served, and may write
 * @param v3 whether the API of etcd 3 is also served
 * @param v3Api the settings of the v3 API
 */
public record HttpSettings(
    int connectionsMax,
    int spareConnections,
    Duration idleTimeout,
    Duration stopGrace,
    Http2Limits http2,
    Duration slowRequest,
    int formBytesMax,
    int headerBytesMax,
    long headsBytesMax,
    long bodiesBytesMax,
    int keyBytesMax,
    int keyDepthMax,
    int valueBytesMax,
    long responsesBytesMax,
    int watchQueueEvents,
    long watchBytesMax,
    List<String> corsOrigins,
    boolean auth,
    Duration rightsValid,
    boolean clientCertUsers,
    AccessSettings access,
    UiMode ui,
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
   * @throws InvalidSettings naming every invalid key
   */
  public static HttpSettings from(Config root) {
    SettingsReader reader = new SettingsReader(root, "conclave.http");
    int formBytesMax =
        (int) reader.bytesOrShare("form-bytes-max", 1, Sizes.VALUE_MAX, PlannedHeap.maximum());
    Duration idleTimeout = reader.duration("idle-timeout", Duration.ofSeconds(1), LONGEST);
    Duration stopGrace = reader.duration("stop-grace", Duration.ZERO, Duration.ofMinutes(1));
    int connectionsMax = reader.integer("connections-max", 1, 1_000_000);
    HttpSettings settings =
        new HttpSettings(
            connectionsMax,
            (int) SharedLimit.usualReserve(Limit.CONNECTIONS, connectionsMax),
            idleTimeout,
            stopGrace,
            new Http2Limits(
                reader.integer("streams-max", 1, Http2Limits.STREAMS_MAX),
                pingTime(reader, "ping-interval", idleTimeout),
                pingTime(reader, "ping-timeout", idleTimeout),
                stopGrace),
            reader.duration("slow-request", Duration.ofNanos(1), LONGEST),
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
            AccessSettings.from(reader),
            reader.text("ui").equals("edit")
                ? UiMode.EDIT
                : reader.flag("ui") ? UiMode.ON : UiMode.OFF,
            reader.flag("v3"),
            V3Settings.from(reader, formBytesMax));
    reader.finish();
    return settings;
  }

  /** Reads a time of the keepalive. As in gRPC for Go, it is at least a second. */
  private static Duration pingTime(SettingsReader reader, String key, Duration ifZero) {
    Duration time = reader.duration(key, Duration.ZERO, V3Settings.DURATION_MAX);
    return time.isZero() ? ifZero : time.toSeconds() < 1 ? Duration.ofSeconds(1) : time;
  }

  /**
   * Returns a copy whose connection limit fits into {@code descriptors} file descriptors, including
   * the spare connections.
   */
  public HttpSettings within(int descriptors) {
    long fitting = Math.max(descriptors * (long) REFUSED_PART / (REFUSED_PART + 1), 1);
    fitting = Math.max(fitting, (long) descriptors - REFUSED_MAX);
    int most = (int) Math.min(connectionsMax, fitting);
    return new HttpSettings(
        most,
        Math.clamp(descriptors - most, 1, spareConnections),
        idleTimeout,
        stopGrace,
        http2,
        slowRequest,
        formBytesMax,
        headerBytesMax,
        headsBytesMax,
        bodiesBytesMax,
        keyBytesMax,
        keyDepthMax,
        valueBytesMax,
        responsesBytesMax,
        watchQueueEvents,
        watchBytesMax,
        corsOrigins,
        auth,
        rightsValid,
        clientCertUsers,
        access,
        ui,
        v3,
        v3Api);
  }

  /** The limit on any request message of the v3 API. */
  public int messageBytesMax() {
    return Math.min(formBytesMax, v3Api.messageBytesMax());
  }

  /** Returns the memory that the requests in the queue for bodies may take. */
  long waitingBodiesBytesMax() {
    return bodiesBytesMax / 4 * 5;
  }
}
