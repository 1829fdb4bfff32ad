package io.conclave.testkit.golden;

import io.conclave.node.ManualTime;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Adapts an embedded member to the recordings of HTTP. Its TTLs advance only with their steps, and
 * its route can be mounted in another server.
 */
final class InProcessServer implements ServerUnderTest {
  private static final String NAME = "golden";

  private final Path data = Files.createTempDirectory("in-process-member");
  private final FreePorts ports = FreePorts.take();
  private List<String> arguments = List.of();
  private final ManualTime time = new ManualTime();
  private Optional<RunningMember> member = Optional.empty();
  private Optional<Certificates> certificates = Optional.empty();

  InProcessServer() throws IOException {}

  /** Makes it serve TLS on both ports; call it before the start. */
  InProcessServer secured(Certificates by) {
    certificates = Optional.of(by);
    return this;
  }

  @Override
  public void start(List<String> arguments) throws IOException {
    this.arguments = List.copyOf(arguments);
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("--name", NAME));
    flags.addAll(List.of("--data-dir", data.toString()));
    flags.addAll(List.of("--listen-client-urls", clientUrl().toString()));
    flags.addAll(List.of("--advertise-client-urls", clientUrl().toString()));
    flags.addAll(List.of("--listen-peer-urls", peerUrl().toString()));
    flags.addAll(List.of("--initial-advertise-peer-urls", peerUrl().toString()));
    flags.addAll(List.of("--initial-cluster", NAME + "=" + peerUrl()));
    flags.add("--bcrypt-cost=4");
    certificates.map(Certificates::flags).ifPresent(flags::addAll);
    flags.addAll(arguments);
    try {
      member = Optional.of(time.start(flags));
    } catch (StartRefused e) {
      throw new IOException("the member does not start", e);
    }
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
    return time.now();
  }

  @Override
  public void sleep(Duration length) throws InterruptedException {
    time.advanceAndExpire(running(), length);
  }

  @Override
  public void elapse(Duration length) {
    time.advance(length);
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
