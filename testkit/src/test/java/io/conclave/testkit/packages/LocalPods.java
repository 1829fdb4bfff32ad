package io.conclave.testkit.packages;

import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * Stands in for the kubelet and for DNS. Each new pod gets a new loopback address, and its name
 * resolves only after its process has started.
 */
final class LocalPods implements AutoCloseable {
  private static final int LOG_CHARACTERS = 2500;

  private final ControlPlane api;
  private final Path home;
  private final Map<String, PodProcess> byUid = new HashMap<>();
  private final List<PodProcess> all = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  /** A reserved port selects the subnet, so that no other test has the same addresses. */
  private final int subnet = FreePorts.take().clientUrl().getPort();

  LocalPods(ControlPlane api, Path home) {
    this.api = api;
    this.home = home;
  }

  void start() {
    var _ = timer.scheduleWithFixedDelay(this::followApiServer, 0, 500, TimeUnit.MILLISECONDS);
  }

  private synchronized void followApiServer() {
    try {
      Map<String, JsonNode> wanted = new HashMap<>();
      api.get("pods")
          .required("items")
          .forEach(pod -> wanted.put(pod.at("/metadata/uid").asString(), pod));
      for (String uid : List.copyOf(byUid.keySet())) {
        if (!wanted.containsKey(uid)) {
          byUid.remove(uid).close();
        }
      }
      var hosts = new StringBuilder("127.0.0.1 localhost\n");
      byUid.values().forEach(pod -> hosts.append(pod.hostsLine()));
      Files.move(
          Files.writeString(home.resolve("hosts.new"), hosts),
          home.resolve("hosts"),
          StandardCopyOption.ATOMIC_MOVE);
      wanted.keySet().removeAll(byUid.keySet());
      wanted.forEach((uid, pod) -> {
        String address = "127.%d.%d.%d".formatted(subnet / 256, subnet % 256, all.size() + 1);
        var process = new PodProcess(new PodCommands(api, pod, address, home));
        all.add(process);
        byUid.put(uid, process);
        process.start();
      });
    } catch (IOException | RuntimeException failed) {
      System.err.println("The pods will be listed again: " + failed);
    }
  }

  /** Waits until the current pod of this name fulfils the condition. */
  PodProcess await(String name, Predicate<PodProcess> condition) throws Exception {
    followApiServer();
    Polling.await(() -> "the pod " + name, () -> find(name).filter(condition).isPresent());
    return find(name).orElseThrow();
  }

  void awaitGone(String name) throws Exception {
    Polling.await(() -> "the end of the pod " + name, () -> find(name).isEmpty());
  }

  private synchronized Optional<PodProcess> find(String name) {
    return byUid.values().stream().filter(pod -> pod.name().equals(name)).findAny();
  }

  synchronized String logTails() {
    var text = new StringBuilder();
    for (PodProcess pod : all) {
      String log = pod.log();
      text.append("\n--- %s at %s\n".formatted(pod.name(), pod.address()));
      text.append(log.substring(Math.max(0, log.length() - LOG_CHARACTERS)));
    }
    return text.toString();
  }

  @Override
  public void close() {
    timer.close();
    byUid.values().forEach(PodProcess::close);
  }
}
