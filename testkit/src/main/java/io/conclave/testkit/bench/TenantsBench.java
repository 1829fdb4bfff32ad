package io.conclave.testkit.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code conclave-bench tenants}, which measures what a flood costs other tenants. */
@Command(
    name = "tenants",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Runs two Kubernetes API servers on one store, each with its own certificate, role, prefix"
          + " and quota. A third tenant floods the store with small writes, large writes and lists."
          + " It does the same with etcd, which has no quotas for prefixes.",
      "",
      "Each of the two tenants makes 20 calls a second to its API server, and 20 to the store, and"
          + " keeps a lease of 5 s alive. Half of the calls write. A call fails after 5 s. It needs"
          + " etcd and kube-apiserver on the PATH.",
      ""
    })
final class TenantsBench implements Callable<Integer> {
  @Mixin private final ServerOptions options = new ServerOptions();

  @Option(names = "--members", paramLabel = "N", defaultValue = "1", description = "1 or 3")
  private int members;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "20",
      description = "length of each flood, 1 to 600")
  private int seconds;

  @Mixin private final BothServers servers = new BothServers();

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> problems = new ArrayList<>();
    BenchPlan.within(problems, "--seconds", seconds, 1, 600);
    if (members != 1 && members != 3) {
      problems.add("--members must be 1 or 3");
    }
    BenchPlan.refuse(problems);
    return servers.compare(
        options,
        (isEtcd, home, report) ->
            new TenantsRun(options, isEtcd, home, report)
                .measure(members, Duration.ofSeconds(seconds)));
  }
}
