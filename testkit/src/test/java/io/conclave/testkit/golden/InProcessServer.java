package io.conclave.testkit.golden;

import io.conclave.node.ManualTime;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.Readiness;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/**
 * An embedded member, for the tests that the kit cannot serve: those that need a manual clock,
 * their own listeners, a joining member, the mounted route, or the check for leaked buffers.
 */
public final class InProcessServer implements ServerUnderTest {
  private final Path data = Files.createTempDirectory("in-process-member");
  private final FreePorts ports = FreePorts.take();
  private final String name;
  private List<String> arguments = List.of();
  private final Optional<ManualTime> time;
  private Optional<RunningMember> member = Optional.empty();
  private Optional<Certificates> certificates = Optional.empty();

  /** Has the name that the recordings of HTTP know, and its TTLs advance only with their steps. */
  InProcessServer() throws IOException {
    this("golden", Optional.of(new ManualTime()));
  }

  /** Runs on the clocks of the machine. */
  public InProcessServer(String name) throws IOException {
    this(name, Optional.empty());
  }

  private InProcessServer(String name, Optional<ManualTime> time) throws IOException {
    this.time = time;
    this.name = name;
  }

  /** Makes it serve TLS on both ports; call it before the start. */
  InProcessServer secured(Certificates by) {
    certificates = Optional.of(by);
    return this;
  }

  @Override
  public void start(List<String> arguments) throws IOException {
    this.arguments = List.copyOf(arguments);
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("--name", name));
    flags.addAll(List.of("--data-dir", data.toString()));
    flags.addAll(List.of("--listen-client-urls", clientUrl().toString()));
    flags.addAll(List.of("--advertise-client-urls", clientUrl().toString()));
    flags.addAll(List.of("--listen-peer-urls", peerUrl().toString()));
    flags.addAll(List.of("--initial-advertise-peer-urls", peerUrl().toString()));
    flags.addAll(List.of("--initial-cluster", name + "=" + peerUrl()));
    flags.add("--bcrypt-cost=4");
    certificates.map(Certificates::flags).ifPresent(flags::addAll);
    flags.addAll(arguments);
    try {
      member = Optional.of(time.isPresent() ? time.get().start(flags) : RunningMember.start(flags));
    } catch (StartRefused e) {
      throw new IOException("the member does not start", e);
    }
  }

  /** Waits until the member serves clients. */
  public void awaitReady() throws TimeoutException, InterruptedException {
    Readiness.await(clientUrl(), Duration.ZERO, ProcessCluster.PATIENCE, () -> {});
  }

  /** Returns the value of the member's {@code --name} flag. */
  public String name() {
    return name;
  }

  RunningMember running() {
    return member.orElseThrow();
  }

  @Override
  public URI clientUrl() {
    return withScheme(ports.clientUrl());
  }

  @Override
  public URI peerUrl() {
    return withScheme(ports.peerUrl());
  }

  @Override
  public void restart(boolean kill) throws IOException {
    stop(kill);
    start(arguments);
  }

  @Override
  public Instant now() {
    return time.map(ManualTime::now).orElseGet(Instant::now);
  }

  @Override
  public void sleep(Duration length) throws InterruptedException {
    if (time.isPresent()) {
      time.get().advanceAndExpire(member.orElseThrow(), length);
    } else {
      Thread.sleep(length);
    }
  }

  @Override
  public void elapse(Duration length) {
    time.ifPresent(manual -> manual.advance(length));
  }

  /** Does nothing, because a stopped member shows up as failing requests. */
  @Override
  public void requireAlive() {}

  @Override
  public String lastWords() {
    return "";
  }

  @Override
  public void close() throws IOException {
    stop(false);
    DurableFiles.deleteTree(data);
  }

  private void stop(boolean kill) {
    member.ifPresent(kill ? ManualTime::kill : RunningMember::close);
    member.ifPresent(running -> running.ended().toCompletableFuture().join()); // it may still write
  }

  private URI withScheme(URI plain) {
    return certificates.isEmpty() ? plain : URI.create("https://" + plain.getAuthority());
  }
}
