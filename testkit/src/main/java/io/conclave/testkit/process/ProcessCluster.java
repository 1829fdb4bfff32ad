package io.conclave.testkit.process;

import io.conclave.diagnosis.Diagnosis;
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
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * Members of one cluster, {@code infra1} and so on, each in a process of its own. They find each
 * other by {@code --initial-cluster}. Not safe for several threads.
 */
public final class ProcessCluster implements AutoCloseable {
  /** A timeout that is long enough for a busy machine. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(15);

  private final IntFunction<LaunchCommand> commands;
  private final Path home;
  private final List<MemberProcess> founders;
  private final List<MemberProcess> members;

  private ProcessCluster(
      IntFunction<LaunchCommand> commands, Path home, List<MemberProcess> founders) {
    this.commands = commands;
    this.home = home;
    this.founders = List.copyOf(founders);
    this.members = new ArrayList<>(founders);
  }

  /** Makes members that are not started; they keep all their files below {@code home}. */
  public static ProcessCluster prepare(LaunchCommand command, int size, Path home)
      throws IOException {
    return prepare(index -> command, size, home);
  }

  /** Makes members that each have the command for their index, which counts from 0. */
  public static ProcessCluster prepare(IntFunction<LaunchCommand> commands, int size, Path home)
      throws IOException {
    List<MemberProcess> founders = new ArrayList<>();
    for (int number = 1; number <= size; number++) {
      founders.add(member(commands, home, number));
    }
    return new ProcessCluster(commands, home, founders);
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
    MemberProcess member = member(commands, home, members.size() + 1);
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
        .filter(member -> leads(member, QUESTION_TIMEOUT))
        .findFirst();
  }

  /** Returns whether the member reports within the timeout that it is the leader. */
  public static boolean leads(MemberProcess member, Duration timeout) {
    return ask(member, "/v2/stats/self", timeout).contains("\"state\":\"StateLeader\"");
  }

  /** Returns the name of the member with this index, which counts from 0. */
  public static String name(int index) {
    return "infra" + (index + 1);
  }

  /** Returns the body of the response to a GET; empty if there is none. */
  public static String ask(MemberProcess member, String path) {
    return ask(member, path, QUESTION_TIMEOUT);
  }

  private static String ask(MemberProcess member, String path, Duration timeout) {
    try {
      return WireConnection.exchange(member.clientUrl(), WireRequest.get(path), timeout)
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

  /** Returns the {@link MemberProcess#repairs} of all members. */
  public List<String> repairs() {
    return members.stream().flatMap(member -> member.repairs().stream()).toList();
  }

  /** Waits until the diagnosis that {@code asked} serves contains {@code text}. */
  public void awaitDiagnosis(MemberProcess asked, String text)
      throws TimeoutException, InterruptedException {
    awaitFact(text, () -> ask(asked, Diagnosis.PATH).contains(text));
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

  private static MemberProcess member(IntFunction<LaunchCommand> commands, Path home, int number)
      throws IOException {
    String name = name(number - 1);
    return MemberProcess.prepare(
        commands.apply(number - 1), name, Files.createDirectories(home.resolve(name)));
  }
}
