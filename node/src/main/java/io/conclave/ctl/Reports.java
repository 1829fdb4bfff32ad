package io.conclave.ctl;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.MemberReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Collects a {@link MemberReport} from the {@code /metrics} of each member of a cluster. */
final class Reports {
  private Reports() {}

  /**
   * Queries all members in parallel, so that the timeouts of unresponsive members do not add up.
   */
  static List<MemberReport> ofAll(Cluster cluster) throws Failure {
    List<Json> members = MemberCommands.members(cluster);
    MemberReport[] reports = new MemberReport[members.size()];
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < reports.length; i++) {
      int at = i;
      threads.add(Thread.ofVirtual().start(() -> reports[at] = of(members.get(at), cluster)));
    }
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException ended) {
      throw new Failure(Failure.REFUSED, "interrupted");
    }
    return List.of(reports);
  }

  private static MemberReport of(Json member, Cluster cluster) {
    String id = member.at("id").text();
    String name = member.at("name").text();
    List<String> problems = new ArrayList<>();
    for (String url : member.at("clientURLs").texts()) {
      try {
        Response response = cluster.sendTo(url, Request.get("/metrics"));
        if (response.status() == 200) {
          return MemberReport.of(id, name, problems, url, response);
        }
        problems.add(url + " answers " + response.status() + ": " + response.body().utf8().strip());
      } catch (IOException | Failure failure) {
        problems.add(failure.getMessage());
      }
    }
    return MemberReport.unreachable(id, name, problems);
  }
}
