package io.conclave.testkit.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/** Runs the containers of one pod, restarts them, and reports the results of their probes. */
final class PodProcess implements AutoCloseable {
  private static final int PERIOD_MILLIS = 500;

  private final PodCommands commands;
  private final JsonNode pod;
  private final JsonNode container;
  private final Path log;
  private final Thread thread = new Thread(this::run);
  private final AtomicInteger restarts = new AtomicInteger();
  private volatile boolean mustTerminate;
  private volatile boolean hasStarted;
  private volatile boolean isReady;

  PodProcess(PodCommands commands) {
    this.commands = commands;
    this.pod = commands.pod();
    this.container = pod.requiredAt("/spec/containers/0");
    this.log = commands.home().resolve(name() + "-" + address() + ".log");
  }

  void start() {
    thread.start();
  }

  /** Sends SIGTERM to the container, which then restarts in the same pod. */
  void terminateContainer() {
    mustTerminate = true;
  }

  String name() {
    return pod.at("/metadata/name").asString();
  }

  String address() {
    return commands.address();
  }

  int restarts() {
    return restarts.get();
  }

  /** Returns the pod's line of a hosts file. It has none until its startup probe has passed. */
  String hostsLine() {
    return hasStarted
        ? "%1$s %2$s.%3$s.%4$s.svc %2$s.%3$s.%4$s.svc.cluster.local\n"
            .formatted(
                address(), name(), pod.at("/spec/subdomain").asString(), ControlPlane.NAMESPACE)
        : "";
  }

  /** Runs {@code conclavectl} as {@code kubectl exec} would. */
  String ctl(String arguments) throws Exception {
    String line = "conclavectl --dial-timeout=60s --command-timeout=60s " + arguments;
    ProcessBuilder command = commands.of(container, List.of(line.split(" ", -1)));
    command.environment().put("ETCDCTL_API", "3");
    command.environment().putIfAbsent("ETCDCTL_ENDPOINTS", "http://" + address() + ":2379");
    return commands.api().output(command);
  }

  private void run() {
    try {
      for (JsonNode init : pod.at("/spec/initContainers")) {
        while (runToEnd(init) != 0) {
          backOff();
        }
      }
      commands.api().report(pod, "Running", false);
      int status = runToEnd(container);
      while (pod.at("/spec/restartPolicy").asString().equals("Always")) {
        backOff();
        status = runToEnd(container);
      }
      commands.api().report(pod, status == 0 ? "Succeeded" : "Failed", false);
    } catch (InterruptedException deleted) {
      Thread.currentThread().interrupt();
    } catch (Exception failed) {
      System.err.println("The pod " + name() + " cannot run: " + failed);
    }
  }

  private void backOff() throws InterruptedException {
    setReady(false);
    Thread.sleep(Duration.ofSeconds(5L * restarts.incrementAndGet()));
  }

  private int runToEnd(JsonNode running) throws Exception {
    Process process =
        commands
            .of(running)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    try {
      while (!process.waitFor(PERIOD_MILLIS, TimeUnit.MILLISECONDS)) {
        if (mustTerminate) {
          mustTerminate = false;
          process.destroy();
        }
        if (running.has("readinessProbe") && (hasStarted || passes("startupProbe"))) {
          hasStarted = true;
          setReady(passes("livenessProbe") && passes("readinessProbe"));
        }
      }
      return process.exitValue();
    } finally {
      process.destroy();
      long grace = pod.at("/spec/terminationGracePeriodSeconds").asLong();
      process.onExit().completeOnTimeout(process, grace, TimeUnit.SECONDS).join();
      process.destroyForcibly().onExit().join();
    }
  }

  private void setReady(boolean now) {
    if (now != isReady) {
      commands.api().report(pod, "Running", now);
      isReady = now;
    }
  }

  boolean isReady() {
    return isReady;
  }

  /** Runs a probe of the main container. One that it does not have passes. */
  boolean passes(String kind) {
    JsonNode probe = container.path(kind);
    for (JsonNode port : container.path("ports")) {
      if (port.get("name").equals(probe.at("/httpGet/port"))) {
        String url =
            "http://%s:%s%s"
                .formatted(
                    address(), port.get("containerPort"), probe.at("/httpGet/path").asString());
        try {
          var connection = URI.create(url).toURL().openConnection();
          connection.setReadTimeout(1000 * probe.get("timeoutSeconds").asInt());
          connection.getInputStream().close();
          return true;
        } catch (IOException failed) {
          return false;
        }
      }
    }
    return probe.isMissingNode();
  }

  String log() {
    try {
      return new String(Files.readAllBytes(log), UTF_8);
    } catch (IOException notStarted) {
      return "";
    }
  }

  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException timedOut) {
      Thread.currentThread().interrupt();
    }
  }
}
