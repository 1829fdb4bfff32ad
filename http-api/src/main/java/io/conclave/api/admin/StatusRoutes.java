package io.conclave.api.admin;

import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.http.Responses;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Serves {@code /version} and {@code /v2/machines} (spec v2-cluster §7, §10). */
public final class StatusRoutes {
  private final MemberGateways gateways;
  private final EtcdVersion version;

  public StatusRoutes(MemberGateways gateways, EtcdVersion version) {
    this.gateways = gateways;
    this.version = version;
  }

  public HttpResponse version() {
    String cluster = version.cluster(tree());
    JsonBytes json = new JsonBytes(64);
    json.raw("{\"etcdserver\":").string(version.server());
    json.raw(",\"etcdcluster\":").string(cluster.isEmpty() ? "not_decided" : cluster);
    if (version.showsStorage()) {
      json.raw(",\"storage\":").string(version.storage());
    }
    json.raw('}');
    return Responses.of(200, Responses.JSON, json.toByteString());
  }

  public HttpResponse machines() {
    String urls =
        tree().members().stream()
            .flatMap(member -> member.clientUrls().stream())
            .sorted()
            .collect(Collectors.joining(", "));
    return Responses.of(200, Responses.TEXT, urls);
  }

  private KeySpace tree() {
    return gateways.published().tree().get();
  }
}
