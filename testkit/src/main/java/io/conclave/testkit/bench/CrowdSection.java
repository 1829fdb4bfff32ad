package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The section of the performance page that shows how the cost of each {@link CrowdCase} grows. */
record CrowdSection(Servers servers, Scale scale) {
  private static final int GROWTH_MAX = 15;

  /** The CPU seconds of a server for a tenth of a job, and for the whole. */
  record Cost(double ofTenth, double ofWhole) {
    String growth() {
      double times = ofWhole / ofTenth;
      String flag = times > GROWTH_MAX ? " **grows too fast**" : "";
      return String.format(Locale.ROOT, "grows %.1f times%s", times, flag);
    }
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    var samples = new Samples(List.of(Side.CONCLAVE, Side.ETCD), scale);
    for (CrowdCase job : CrowdCase.values()) {
      System.err.println(job.label());
      Cost ours = measure(Side.CONCLAVE, job);
      samples.sideBySide(
          job.label() + "; " + ours.growth(), ours.ofWhole, measure(Side.ETCD, job).ofWhole);
    }
    return new Table(
        origin,
        "Each case runs once on a new member, at a tenth of its size and then at its size. A growth"
            + " of more than %d times is flagged.".formatted(GROWTH_MAX),
        samples.rows());
  }

  private Cost measure(Side side, CrowdCase job) throws IOException, InterruptedException {
    List<MemberProcess> member = List.of(servers.start(side, 1));
    try {
      int tenth = scale.count(job.size / 10);
      return new Cost(seconds(member, job, tenth), seconds(member, job, 10 * tenth));
    } finally {
      Servers.discard(member);
    }
  }

  private static double seconds(List<MemberProcess> member, CrowdCase job, int size)
      throws IOException, InterruptedException {
    try (var crowd = new Crowd(member.getFirst().clientUrl())) {
      Tasks.Task measured = job.preparation.prepare(crowd, size, "/" + size + "/");
      ThreadTimes before = ThreadTimes.of(member);
      measured.run();
      ThreadTimes used = ThreadTimes.of(member).since(before);
      return used.nanos() * (1 - used.compilerShare()) / 1e9;
    }
  }
}
