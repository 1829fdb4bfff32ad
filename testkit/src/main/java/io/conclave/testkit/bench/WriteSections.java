package io.conclave.testkit.bench;

import io.conclave.testkit.bench.ColdAndWarmRun.Cluster;
import io.conclave.testkit.bench.ColdAndWarmRun.Load;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** The sections of the performance page that report writes on cold and on warm servers. */
record WriteSections(Servers servers, Scale scale, Origin origin) {
  private static final int CLIENTS = 16;
  private static final int KEYS = 2000;
  private static final int LOADED_MEGABYTES = 200;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  Table transactions() throws IOException, InterruptedException {
    servers.useTls();
    return compare(
        3,
        (side, members) -> {
          MemberProcess leader = Servers.leader(members);
          // The leader comes last, so that a follower serves the watch on every side.
          var load =
              new TransactionLoad(
                  members.stream()
                      .sorted(Comparator.comparing(leader::equals))
                      .map(member -> Servers.target(side, member))
                      .toList());
          load.connect(CLIENTS);
          return new Cluster(
              side,
              members,
              List.of(
                  new Load(CLIENTS + " clients", true, length -> load.run(CLIENTS, length)),
                  new Load("1 client", true, length -> load.run(1, length))),
              load::compactIfDue,
              load::close);
        });
  }

  Table largePuts() throws IOException, InterruptedException {
    return puts(
        3,
        TransactionLoad.VALUE_BYTES,
        List.of(new Row(Workload.PUT, CLIENTS, true), new Row(Workload.PUT, 1, true)));
  }

  Table tls() throws IOException, InterruptedException {
    servers.useTls();
    return puts(
        1, 64, List.of(new Row(Workload.PUT, CLIENTS, false), new Row(Workload.PUT, 64, true)));
  }

  private Table puts(int size, int valueBytes, List<Row> rows)
      throws IOException, InterruptedException {
    return compare(
        size,
        (side, members) -> {
          List<Load> loads = new ArrayList<>();
          for (Row row : rows) {
            // With TLS, the handshakes at the start of each turn would count as costs of the
            // writes.
            loads.add(
                new Load(
                    RequestSections.label(row),
                    !Servers.target(side, members.getFirst()).tls(),
                    length -> {
                      Target leader = Servers.target(side, Servers.leader(members));
                      var requests =
                          V2Requests.of(leader, scale.count(KEYS), valueBytes, row.keepAlive())
                              .endless(row.workload(), 0, 1);
                      return new LoadLoop(
                              leader,
                              requests,
                              new LoadShape(row.connections(), row.keepAlive(), length, TIMEOUT))
                          .call();
                    }));
          }
          return new Cluster(side, members, loads, () -> {}, () -> {});
        });
  }

  Table loading() throws IOException, InterruptedException {
    servers.useTls();
    long bytes = scale.megabytes(LOADED_MEGABYTES);
    return compare(
        1,
        (side, members) -> {
          var objects = new KubernetesObjects((int) (bytes / KubernetesObjects.VALUE_BYTES));
          var client =
              new KubernetesClient(
                  members.getFirst().clientUrl(), objects, KubernetesClient.TIMEOUT);
          var load =
              new Load(
                  "MB per second",
                  false,
                  length -> {
                    long begun = System.nanoTime();
                    client.createAll();
                    return new LoadResult(
                        bytes * 1e3 / (System.nanoTime() - begun),
                        new LatencyRecorder(),
                        new LatencyRecorder(),
                        Map.of());
                  });
          return new Cluster(side, members, List.of(load), () -> empty(client), client::close);
        });
  }

  private static void empty(KubernetesClient client) throws IOException {
    for (int resource = 0; resource < KubernetesObjects.RESOURCES.size(); resource++) {
      for (int namespace = 0; namespace < KubernetesObjects.NAMESPACES; namespace++) {
        client.deleteNamespace(resource, namespace);
      }
    }
    client.compact(client.revision(), true);
  }

  private Table compare(int size, ColdAndWarmRun.Setup setup)
      throws IOException, InterruptedException {
    return new ColdAndWarmRun(servers, scale, size, setup).measure(origin);
  }
}
