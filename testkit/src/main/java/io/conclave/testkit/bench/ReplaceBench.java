package io.conclave.testkit.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code conclave-bench replace}, which times the upkeep of a large store. */
@Command(
    name = "replace",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Loads a member with objects of 5 KB in random order, and restarts it. Then it replaces the"
          + " member under 250 updates a second, saves a snapshot, and restores that. It does the"
          + " same with etcd.",
      "",
      "The hashes of both members and every restored object are checked. It needs Linux, etcd,"
          + " etcdctl and etcdutl on the PATH, and free disk space of five times the size.",
      ""
    })
final class ReplaceBench implements Callable<Integer> {
  @Mixin private final SizeOption size = new SizeOption();
  @Mixin private final ServerOptions options = new ServerOptions();

  @Mixin private final BothServers servers = new BothServers();

  @Override
  public Integer call() throws IOException, InterruptedException {
    var plan = new KubernetesPlan(size.bytes(), size.bytes(), Duration.ZERO, Optional.empty());
    return servers.compare(
        options,
        (isEtcd, home, report) -> new ReplaceRun(plan, options, isEtcd, home, report).measure());
  }
}
