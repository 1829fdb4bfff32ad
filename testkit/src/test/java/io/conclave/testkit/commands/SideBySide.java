package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.process.Console;
import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the same v3 commands with etcd's etcdctl and with ours, and compares their output and exit
 * status. Each has a member of its own, so that keys, users and revisions are equal.
 *
 * <p>A script has one command a line. Words may be in single quotes, and leading {@code NAME=value}
 * words are variables. Text after {@code <<<} is the input, with Java's escapes. {@code $LEASE} is
 * the lease that was granted last.
 */
public final class SideBySide implements AutoCloseable {
  private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");
  private static final Pattern GRANTED = Pattern.compile("lease (\\w{16}) granted");

  private final Side real;
  private final Side ours;

  /** Starts the members with these further flags. */
  public SideBySide(String... flags) {
    real = new Side(true, flags);
    ours = new Side(false, flags);
  }

  public void assertSame(String script) throws Exception {
    assertSame(script, UnaryOperator.identity());
  }

  /**
   * @param mask replaces further parts of the output that necessarily differ
   */
  public void assertSame(String script, UnaryOperator<String> mask) throws Exception {
    List<String> differences = new ArrayList<>();
    for (String line : script.lines().toList()) {
      Outcome expected = real.run(line, mask);
      Outcome actual = ours.run(line, mask);
      if (!expected.equals(actual)) {
        differences.add((line + "\n  etcdctl " + expected + "\n  ours    " + actual));
      }
    }
    assertEquals(0, differences.size(), () -> String.join("\n", differences));
  }

  /** Splits a command into words, which may be in single quotes. */
  public static List<String> words(String command) {
    return WORD.matcher(command)
        .results()
        .map(word -> word.group(word.group(1) == null ? 2 : 1))
        .toList();
  }

  @Override
  public void close() {
    try {
      real.cluster.close();
    } finally {
      ours.cluster.close();
    }
  }

  private static final class Side {
    private final ConclaveCluster cluster;
    private final boolean isReal;
    private String lease = "$LEASE";

    Side(boolean isReal, String... flags) {
      this.cluster = ConclaveCluster.builder().withAdditionalArgs(flags).start();
      this.isReal = isReal;
    }

    Map<String, String> variables() {
      Map<String, String> variables = new HashMap<>();
      variables.put("ETCDCTL_API", "3");
      variables.put("ETCDCTL_ENDPOINTS", cluster.member(0).clientEndpoint().getAuthority());
      variables.put("ETCDCTL_COMMAND_TIMEOUT", "60s");
      variables.put("ETCDCTL_DIAL_TIMEOUT", "60s");
      return variables;
    }

    Outcome run(String line, UnaryOperator<String> mask) throws Exception {
      String[] parts = line.replace("$LEASE", lease).split(" <<< ", 2);
      String input = parts.length > 1 ? parts[1].translateEscapes() : "";
      Map<String, String> variables = variables();
      List<String> words = new ArrayList<>(words(parts[0]));
      while (words.getFirst().matches("[A-Z_]+=.*")) {
        String[] variable = words.removeFirst().split("=", 2);
        variables.put(variable[0], variable[1]);
      }
      Outcome outcome =
          isReal
              ? Etcdctl.real(variables, input, words)
              : Etcdctl.ours(Console.Name.ETCDCTL, variables, input, words);
      Matcher granted = GRANTED.matcher(outcome.out());
      lease = granted.find() ? granted.group(1) : lease;
      return new Outcome(
          outcome.status(), mask.apply(masked(outcome.out())), mask.apply(masked(outcome.err())));
    }

    /** Removes the log lines of etcd's client, and the identifiers of the member and the lease. */
    private String masked(String text) {
      String id = lease.startsWith("$") ? lease : Long.toString(Long.parseLong(lease, 16));
      return text.replaceAll("(?m)^\\{\"level\".*\n", "")
          .replaceAll(
              "(\"(cluster_id|member_id|raft_term)\":|\"(ClusterID|MemberID|RaftTerm)\" : )\\d+",
              "$1N")
          .replace(cluster.member(0).clientEndpoint().getAuthority(), "CLIENT")
          .replace(cluster.member(0).peerEndpoint().getAuthority(), "PEER")
          .replace(lease, "$LEASE")
          .replace(id, "$LEASE_IN_DECIMAL");
    }
  }
}
