package io.conclave.testkit.process;

import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Members of one cluster, {@code infra1} and so on, each in a process of its own. They find each
 * other by {@code --initial-cluster}. Not safe for several threads.
 */
public final class ProcessCluster implements AutoCloseable {
  /** A timeout that is long enough for a busy machine. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(15);

  private final LaunchCommand command;
  private final Path home;
  private final List<MemberProcess> founders;
  private final List<MemberProcess> members;

  private ProcessCluster(LaunchCommand command, Path home, List<MemberProcess> founders) {
    this.command = command;
    this.home = home;
    this.founders = List.copyOf(founders);
    this.members = new ArrayList<>(founders);
  }

  /** Makes members that are not started; they keep all their files below {@code home}. */
  public static ProcessCluster prepare(LaunchCommand command, int size, Path home)
      throws IOException {
    List<MemberProcess> founders = new ArrayList<>();
    for (int number = 1; number <= size; number++) {
      founders.add(member(command, home, number));
    }
    return new ProcessCluster(command, home, founders);
  }

  /** Starts all founders that don't run; they need not be ready when this returns. */
  public void startAll(String... arguments) throws IOException {
    for (MemberProcess founder : founders) {
      if (!founder.isAlive()) {
        start(founder, arguments);
      }
    }
  }

  /** Starts a founder, for the first time or again, with further flags. */
  public void start(MemberProcess founder, String... arguments) throws IOException {
    List<String> flags = new ArrayList<>(List.of("--initial-cluster", initialCluster(founders)));
    flags.addAll(List.of(arguments));
    founder.start(flags);
  }

  /** Starts a member that was added: one of those that the cluster has now, with {@code others}. */
  public void join(MemberProcess joiner, List<MemberProcess> others) throws IOException {
    List<MemberProcess> all = new ArrayList<>(others);
    all.add(joiner);
    joiner.start(
        List.of("--initial-cluster", initialCluster(all), "--initial-cluster-state", "existing"));
  }

  /** Makes one more member that is neither added nor started. */
  public MemberProcess prepareOneMore() throws IOException {
    MemberProcess member = member(command, home, members.size() + 1);
    members.add(member);
    return member;
  }

  /** All that were prepared, in the order of their numbers. */
  public List<MemberProcess> members() {
    return List.copyOf(members);
  }

  /** The member called {@code infra} and this number. */
  public MemberProcess member(int number) {
    return members.get(number - 1);
  }

  /** Returns all members except this one. */
  public List<MemberProcess> others(MemberProcess member) {
    return members.stream().filter(other -> other != member).toList();
  }

  /** Waits until clients can use all these members. */
  public void awaitReady(List<MemberProcess> some) throws TimeoutException, InterruptedException {
    for (MemberProcess member : some) {
      member.awaitReady();
    }
  }

  /** Starts all founders that don't run and waits until clients can use them. */
  public void form(String... arguments) throws Exception {
    startAll(arguments);
    awaitReady(founders);
  }

  /** Waits until one of the running members leads, and at least one more agrees if there is one. */
  public MemberProcess awaitLeader() throws TimeoutException, InterruptedException {
    awaitFact("a leader", () -> leader().isPresent());
    Optional<MemberProcess> leader = leader();
    return leader.isPresent() ? leader.get() : awaitLeader(); // it may have stepped down since
  }

  /**
   * Returns a running member that reports itself as the leader. If two do, it may be the deposed
   * one.
   */
  public Optional<MemberProcess> leader() {
    return members.stream()
        .filter(MemberProcess::isAlive)
        .filter(member -> ask(member, "/v2/stats/self").contains("\"state\":\"StateLeader\""))
        .findFirst();
  }

  /** Returns the body of the response to a GET; empty if there is none. */
  public static String ask(MemberProcess member, String path) {
    try {
      return WireConnection.exchange(member.clientUrl(), WireRequest.get(path), QUESTION_TIMEOUT)
          .body()
          .utf8();
    } catch (IOException unreachable) {
      return "";
    }
  }

  /**
   * Polls until {@code fact} holds.
   *
   * @param what describes the fact in the timeout's message, followed by the ends of the logs
   */
  public void awaitFact(String what, BooleanSupplier fact)
      throws TimeoutException, InterruptedException {
    Polling.await(() -> what + lastWords(), fact);
  }

  /** The ends of all logs, for messages about failures. */
  public String lastWords() {
    return members.stream().map(MemberProcess::logTail).collect(Collectors.joining());
  }

  /** Kills all that run; their files stay. */
  @Override
  public void close() {
    members.forEach(MemberProcess::close);
  }

  /** Formats the members as a value of {@code --initial-cluster}. */
  public static String initialCluster(List<MemberProcess> members) {
    return members.stream()
        .map(member -> member.name() + "=" + member.peerUrl())
        .collect(Collectors.joining(","));
  }

  private static MemberProcess member(LaunchCommand command, Path home, int number)
      throws IOException {
    String name = "infra" + number;
    return MemberProcess.prepare(command, name, Files.createDirectories(home.resolve(name)));
  }
}
