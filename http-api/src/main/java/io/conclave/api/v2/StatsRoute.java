package io.conclave.api.v2;

import io.conclave.api.MemberGateways;
import io.conclave.api.ReadCounters;
import io.conclave.go.GoText;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.state.StoreStats;
import io.conclave.member.AppendRate;
import io.conclave.member.FollowerStats;
import io.conclave.member.MemberView;
import io.conclave.member.ReplicationStats;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves the statistics at {@code /v2/stats/self}, {@code leader} and {@code store} (spec
 * v2-cluster §8), and also below {@code /v1}, as etcd 0.4 did.
 */
public final class StatsRoute {
  private static final DateTimeFormatter LOCAL_TIME =
      DateTimeFormatter.ISO_OFFSET_DATE_TIME.withZone(ZoneId.systemDefault());

  private final MemberGateways gateways;
  private final ReadCounters reads;

  public StatsRoute(MemberGateways gateways, ReadCounters reads) {
    this.gateways = gateways;
    this.reads = reads;
  }

  /** Returns the state of this member and its append traffic. */
  public HttpResponse self() {
    MemberView view = gateways.published().view().get();
    Instant leaderSince =
        view.leaderSinceMillis() == 0
            ? gateways.startedAt()
            : Instant.ofEpochMilli(view.leaderSinceMillis());
    String leader = view.hasLeader() ? view.leader().toString() : "";
    String uptime = GoText.text(Duration.between(leaderSince, Instant.now()));
    JsonBytes json = new JsonBytes(512);
    json.raw("{\"name\":").string(gateways.name());
    json.raw(",\"id\":").string(view.self().toString());
    json.raw(",\"state\":").string(view.state());
    json.raw(",\"startTime\":").string(LOCAL_TIME.format(gateways.startedAt()));
    json.raw(",\"leaderInfo\":{\"leader\":").string(leader);
    json.raw(",\"uptime\":").string(uptime);
    json.raw(",\"startTime\":").string(LOCAL_TIME.format(leaderSince));
    json.raw('}');
    ReplicationStats replication = gateways.published().replication();
    appends("recv", replication.received(), json);
    appends("send", replication.sent(), json);
    return ok(json.raw('}'));
  }

  /**
   * Writes the append statistics of one direction. The rates are omitted while there is no traffic.
   */
  private static void appends(String way, AppendRate rate, JsonBytes json) {
    AppendRate.Reading reading = rate.read(System.nanoTime());
    json.raw(",\"").raw(way).raw("AppendRequestCnt\":").number(reading.total());
    if (reading.messagesPerSecond() > 0) {
      json.raw(",\"").raw(way).raw("PkgRate\":").number(reading.messagesPerSecond());
      json.raw(",\"").raw(way).raw("BandwidthRate\":").number(reading.bytesPerSecond());
    }
  }

  /** Returns the statistics of the followers, or 403 if this member is not the leader. */
  public HttpResponse leader() {
    MemberView view = gateways.published().view().get();
    if (!view.isLeader()) {
      return MessageErrors.of(403, "not current leader", List.of());
    }
    JsonBytes json = new JsonBytes(512);
    json.raw("{\"leader\":").string(view.self().toString()).raw(",\"followers\":{");
    String separator = "";
    for (Map.Entry<String, FollowerStats> follower : followers(view.self()).entrySet()) {
      json.raw(separator).string(follower.getKey()).raw(':');
      follower(follower.getValue(), json);
      separator = ",";
    }
    return ok(json.raw("}}"));
  }

  /**
   * Returns the statistics of all other members, including those removed meanwhile, sorted by id as
   * text.
   */
  private SortedMap<String, FollowerStats> followers(MemberId self) {
    SortedMap<String, FollowerStats> followers = new TreeMap<>();
    gateways.published().tree().get().members().stream()
        .filter(member -> !member.id().equals(self))
        .forEach(member -> followers.put(member.id().toString(), FollowerStats.NONE));
    gateways
        .published()
        .replication()
        .followers()
        .forEach((id, stats) -> followers.put(id.toString(), stats));
    return followers;
  }

  private static void follower(FollowerStats stats, JsonBytes json) {
    FollowerStats.Latency latency = stats.latency();
    json.raw("{\"latency\":{\"current\":").number(latency.current());
    json.raw(",\"average\":").number(latency.average());
    json.raw(",\"standardDeviation\":").number(latency.standardDeviation());
    json.raw(",\"minimum\":").number(latency.minimum());
    json.raw(",\"maximum\":").number(latency.maximum());
    json.raw("},\"counts\":{\"fail\":").number(stats.failures());
    json.raw(",\"success\":").number(stats.successes()).raw("}}");
  }

  /** Returns the counts of operations on keys. */
  public HttpResponse store() {
    StoreStats stats = gateways.published().tree().get().stats();
    JsonBytes json = new JsonBytes(512);
    json.raw("{\"getsSuccess\":").number(reads.successes());
    json.raw(",\"getsFail\":").number(reads.fails());
    for (StoreStats.Counter counter : StoreStats.Counter.values()) {
      json.raw(",\"").raw(counter.json()).raw("\":").number(stats.get(counter));
    }
    json.raw(",\"watchers\":").number(gateways.watchStats().get().watchers());
    return ok(json.raw('}'));
  }

  private static HttpResponse ok(JsonBytes json) {
    return Responses.of(200, Responses.JSON, json.toByteString());
  }
}
