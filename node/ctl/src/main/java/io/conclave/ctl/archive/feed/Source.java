package io.conclave.ctl.archive.feed;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthStatusRequest;
import io.conclave.net.grpc.AuthStatusResponse;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Status.Code;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The questions that the archiver asks a cluster of etcd or Conclave. */
public final class Source {
  /** As both ends of a range, this selects all keys. */
  static final Bytes ZERO = Bytes.adopt(new byte[1]);

  /** The cluster had no revision above {@code revision} at {@code time}. */
  record Probe(long clusterId, long revision, Instant time) {}

  private Source() {}

  /** Returns whether the cluster has Conclave's history service. */
  public static boolean isConclave(Client client) throws CallFailure {
    try {
      client.call(
          HistoryService.CHANGE_LIST,
          new ChangeListRequest().key(ZERO).rangeEnd(ZERO).newestFirst(true).maxRevision(1));
      return true;
    } catch (CallFailure failure) {
      if (failure.code() == Code.UNIMPLEMENTED) {
        return false;
      }
      throw failure;
    }
  }

  /** Reads the current revision through the leader. */
  static Probe probe(Client client) throws CallFailure {
    Instant time = Instant.now();
    ResponseHeader header =
        client.call(KvService.RANGE, new RangeRequest().key(ZERO).countOnly(true)).headerOrEmpty();
    return new Probe(header.clusterId(), header.revision(), time);
  }

  /** Reads a key at a revision. Returns empty if the revision is compacted. */
  static Optional<RangeResponse> read(Client client, Bytes key, long revision) throws CallFailure {
    return client.callUnless(
        EtcdError.COMPACTED, KvService.RANGE, new RangeRequest().key(key).revision(revision));
  }

  /** Returns the authentication switch and the revision of the users. etcd 3.4 does not tell. */
  static Optional<AuthStatusResponse> authStatus(Client client) throws CallFailure {
    try {
      return Optional.of(client.call(AuthService.AUTH_STATUS, new AuthStatusRequest()));
    } catch (CallFailure failure) {
      if (failure.code() == Code.UNIMPLEMENTED) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  /** Refuses endpoints of several clusters, between which the archive would alternate. */
  static void requireOneCluster(Client client) throws Failure {
    Map<Long, String> endpoints = new LinkedHashMap<>();
    for (String endpoint : client.endpoints().size() > 1 ? client.endpoints() : List.<String>of()) {
      try (Client one = client.at(endpoint)) {
        endpoints.putIfAbsent(
            one.callAny(KvService.RANGE, new RangeRequest().key(ZERO).serializable(true))
                .headerOrEmpty()
                .clusterId(),
            endpoint);
      } catch (CallFailure unavailable) {
        // A member that is down must not stop the archive.
      }
    }
    if (endpoints.size() > 1) {
      throw Failure.usage(
          "Error: "
              + String.join(" and ", endpoints.values())
              + " belong to different clusters: give the endpoints of one");
    }
  }

  /** Refuses an etcd with v2 keys, which are in neither its snapshots nor its watch. */
  static void requireNoV2Keys(Client client) throws Failure {
    Optional<ClusterClient> http = client.http();
    try {
      if (http.isPresent()) {
        ClusterClient.Response root = http.get().send(ClusterClient.Request.get("/v2/keys/"));
        boolean isHidden = root.status() == 401;
        if (isHidden || root.body().utf8().contains("\"nodes\":[{")) {
          throw Failure.usage(
              "Error: this etcd "
                  + (isHidden ? "may have" : "has")
                  + " v2 keys, which cannot be archived: back them up with 'etcdctl backup', and"
                  + " add --allow-v2-keys");
        }
      }
    } catch (ClusterClient.NoResponse onlyGrpc) {
      // With --listen-client-http-urls or behind a gRPC proxy, the endpoint does not serve HTTP/1.
    }
  }
}
