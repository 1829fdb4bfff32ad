package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The sections of the performance page that store Kubernetes objects, over mutual TLS. */
record ObjectSections(Servers servers, Scale scale, Origin origin) {
  private static final int ROUNDS = 3;

  private interface Phases {
    Map<Figure, Double> measure(KubernetesRun run) throws IOException, InterruptedException;
  }

  Table writes() throws IOException, InterruptedException {
    return compare(
        600,
        KubernetesRun::measureWrites,
        List.of(
            Figure.LOAD_RATE,
            Figure.PAGE_P50,
            Figure.UPDATE_RATE,
            Figure.UPDATE_P99,
            Figure.UPDATE_CPU,
            Figure.WRITTEN_ALL,
            Figure.RESIDENT_UPDATED));
  }

  Table largeStore() throws IOException, InterruptedException {
    return compare(
        2000,
        KubernetesRun::measure,
        List.of(
            Figure.LOAD_RATE,
            Figure.RESIDENT_UPDATED,
            Figure.ANONYMOUS_UPDATED,
            Figure.RESIDENT_PEAK,
            Figure.RESTART,
            Figure.RECLAIM_SECONDS,
            Figure.RECLAIM_P99,
            Figure.DISK_LEFT));
  }

  private Table compare(int megabytes, Phases phases, List<Figure> figures)
      throws IOException, InterruptedException {
    servers.useTls();
    // These runs warm up the client and the machine. After a shorter one, the first server loads a
    // quarter less than the same build in second place.
    measure(Side.ETCD, 100, KubernetesRun::measureWrites);
    measure(Side.CONCLAVE, 600, KubernetesRun::measureWrites);
    var samples = new Samples(servers.sides(), scale);
    samples.inRounds(
        ROUNDS,
        turn -> {
          Map<Figure, Double> values = measure(turn.side, megabytes, phases);
          for (Figure figure : figures) {
            double value = Objects.requireNonNull(values.get(figure));
            if (figure == Figure.LOAD_RATE || figure == Figure.UPDATE_RATE) {
              turn.rate(figure.label(), value);
            } else {
              turn.cost(figure.label(), value);
            }
          }
        });
    return new Table(
        origin,
        String.format(
            Locale.ROOT,
            "The objects have %,d MB, and the updates a fifth of that. Each server has %d rounds.",
            megabytes,
            ROUNDS),
        samples.rows());
  }

  private Map<Figure, Double> measure(Side side, int megabytes, Phases phases)
      throws IOException, InterruptedException {
    var plan =
        new KubernetesPlan(
            scale.megabytes(megabytes),
            scale.megabytes(megabytes / 5),
            scale.millis(70_000),
            Optional.empty());
    MemberProcess member = servers.prepare(side, 1).getFirst();
    var figures =
        phases.measure(
            new KubernetesRun(
                plan, member, side == Side.ETCD, line -> System.err.println(side + ": " + line)));
    Servers.discard(List.of(member));
    return figures;
  }

  Table lists() throws IOException, InterruptedException {
    servers.useTls();
    Map<Side, KubernetesClient> clients = new EnumMap<>(Side.class);
    var samples = new Samples(servers.sides(), scale);
    try {
      for (Side side : servers.sides()) {
        var objects =
            new KubernetesObjects((int) (scale.megabytes(150) / KubernetesObjects.VALUE_BYTES));
        var client =
            KubernetesClient.start(servers.prepare(side, 1).getFirst(), List.of(), objects);
        clients.put(side, client);
        client.createAll();
      }
      samples.inRounds(
          ROUNDS,
          turn -> {
            KubernetesClient client = Objects.requireNonNull(clients.get(turn.side));
            var pages = new LatencyRecorder();
            for (int resource = 0; resource < KubernetesObjects.RESOURCES.size(); resource++) {
              client.list(resource, pages);
            }
            turn.cost("page of 500 objects, ms", pages.nanosAt(0.5) / 1e6);
            System.gc(); // The client must not collect one server's list during that of the next.
            turn.cost("whole list, ms", client.listAtOnce() / 1e6);
          });
    } finally {
      clients.values().forEach(KubernetesClient::close);
    }
    return new Table(
        origin,
        "A new member with 150 MB of objects and no other load is listed in "
            + ROUNDS
            + " rounds. The times include the client's decoding.",
        samples.rows());
  }
}
