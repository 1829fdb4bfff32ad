package io.conclave.ctl.operator;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.diagnosis.Diagnosis;
import java.io.IOException;
import java.util.function.Consumer;

/** Fetches what a member's diagnosis says about clients. */
final class ReportedClients {
  private ReportedClients() {}

  /**
   * Returns the diagnosis that root gets. The public one is fetched first and stays valid if this
   * fails, because a member without a quorum may be unable to check a password.
   *
   * @param open the public diagnosis from the same URL
   * @param refused receives the reason for a failure
   */
  static Json fetch(String url, Json open, Cluster cluster, Consumer<String> refused) {
    if (!open.fields().containsKey(Diagnosis.PREFIX_FINDINGS)) {
      return open; // The server is an etcd that has yet to move.
    }
    try {
      Response response = cluster.sendPatientlyTo(url, Request.get(Diagnosis.ROOT_PATH));
      if (response.status() == 200) {
        return Json.parse(response.body());
      }
      refused.accept(
          response.status() == 401
              ? "permission denied: only root sees the clients, so give --user root and its"
                  + " password"
              : "%s does not list its clients: %d %s"
                  .formatted(url, response.status(), response.body().utf8().strip()));
    } catch (IOException | Failure failure) {
      refused.accept("the clients are unknown: " + failure.getMessage());
    }
    return open;
  }

  static boolean areListed(Json diagnosis) {
    return diagnosis.fields().containsKey("clients");
  }
}
