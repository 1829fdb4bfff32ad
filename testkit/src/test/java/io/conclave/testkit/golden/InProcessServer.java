package io.conclave.testkit.golden;

import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.flags.FlaggedMember;
import io.conclave.testkit.process.Certificates;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Adapts an embedded member to the recordings of HTTP. Its TTLs advance only with their steps, and
 * its route can be mounted in another server.
 */
final class InProcessServer implements ServerUnderTest {
  private static final String NAME = "golden";

  private final Path data = Files.createTempDirectory("in-process-member");
  private final FlaggedMember member;
  private final List<String> tlsFlags;
  private List<String> arguments = List.of();

  InProcessServer() throws IOException {
    this("http", List.of());
  }

  /** Prepares a member that serves TLS on both ports. */
  InProcessServer(Certificates certificates) throws IOException {
    this("https", certificates.flags());
  }

  private InProcessServer(String scheme, List<String> tlsFlags) throws IOException {
    this.member = new FlaggedMember(data, scheme);
    this.tlsFlags = tlsFlags;
  }

  @Override
  public void start(List<String> arguments) throws IOException {
    this.arguments = List.copyOf(arguments);
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("--name", NAME));
    flags.addAll(List.of("--initial-cluster", NAME + "=" + peerUrl()));
    flags.add("--bcrypt-cost=4");
    flags.addAll(tlsFlags);
    flags.addAll(arguments);
    try {
      member.launch(flags.toArray(String[]::new));
    } catch (StartRefused e) {
      throw new IOException("the member does not start", e);
    }
  }

  RunningMember running() {
    return member.running();
  }

  @Override
  public URI clientUrl() {
    return member.client;
  }

  @Override
  public URI peerUrl() {
    return member.peer;
  }

  @Override
  public void restart(boolean kill) throws IOException {
    if (kill) {
      member.kill();
    } else {
      member.close();
    }
    start(arguments);
  }

  @Override
  public Instant now() {
    return member.time.now();
  }

  @Override
  public void sleep(Duration length) throws InterruptedException {
    member.time.advanceAndExpire(running(), length);
  }

  @Override
  public void elapse(Duration length) {
    member.time.advance(length);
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
    member.close();
    DurableFiles.deleteTree(data);
  }
}
