package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.process.Console;
import io.conclave.junit.ConclaveExtension;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same commands with etcdctl 3.4 ({@code ETCDCTL_API=2}) and with ours, each in its own
 * directory, and compares the output. A line begins with {@code !} where 3.4 differs from 2.3.8,
 * which ours follows.
 */
@Tag("campaign")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs GNU's env")
@Needs(Program.ETCDCTL)
@Tag("ecosystem")
class EtcdctlBesideOursTest {
  private static final String STORY =
      """
      set DIR/a 1
      get DIR/a
      get DIR/nothing
      get --quorum DIR/a
      -o extended get DIR/a
      -o json get DIR/a
      set DIR/a 2 --ttl 100
      set --ttl 100 DIR/a 2
      -o json set --swap-with-value 2 DIR/a 3
      set --swap-with-value 2 DIR/a 3
      set --swap-with-index 1 DIR/a 3
      mk DIR/a 4
      mk DIR/b 4
      update DIR/a 5
      update DIR/nothing 5
      mkdir DIR/d
      mkdir DIR/d
      mkdir DIR/d/e/f
      setdir DIR/s
      updatedir --ttl 100 DIR/s
      updatedir DIR/nothing
      get DIR/d
      ls DIR --sort
      ls --sort DIR
      ls --sort --recursive -p DIR
      ls DIR/nothing
      ls DIR/a
      rm DIR/d
      rm --dir DIR/d
      rmdir DIR/d
      rmdir DIR/s
      rm --with-value 4 DIR/a
      rm --with-index 1 DIR/a
      rm --with-value 5 DIR/a
      -o extended rm DIR/b
      rm DIR/b
      mk --in-order DIR/queue job
      watch --after-index 1 --recursive DIR
      watch --after-index 1 DIR/b
      rm --recursive DIR
      get
      set DIR/a
      cluster-health
      member list
      member remove 123
      member add only-a-name
      --no-sync get DIR/a
      !--endpoints http://127.0.0.1:1 member list
      """;

  @TempDir private static Path home;
  @RegisterExtension static final ConclaveExtension CLUSTER = ConclaveExtension.builder().build();

  private record Outcome(int status, String out, String err) {}

  @Test
  void bothSayTheSame() throws Exception {
    List<String> differences = new ArrayList<>();
    for (String line : STORY.lines().toList()) {
      boolean differs = line.startsWith("!");
      String command = differs ? line.substring(1).strip() : line;
      Outcome theirs = theirs(words(command, "/theirs"));
      Outcome ours = ours(words(command, "/ours"));
      if (theirs.equals(ours) == differs) {
        differences.add(command + "\n  etcdctl " + theirs + "\n  ours    " + ours);
      }
    }
    assertEquals(List.of(), differences, () -> String.join("\n", differences));
  }

  /** A {@code <} is a blank within a word. */
  private static List<String> words(String command, String directory) {
    List<String> words = new ArrayList<>(List.of("--timeout", "60s", "--total-timeout", "120s"));
    for (String word : command.split(" ")) {
      words.add(word.replace("DIR", directory).replace('<', ' '));
    }
    return words;
  }

  private static Outcome theirs(List<String> words) throws IOException, InterruptedException {
    return process(Program.ETCDCTL.command(), words);
  }

  private static Outcome ours(List<String> words) throws Exception {
    if (words.contains("watch") || words.contains("exec-watch")) {
      return process(Path.of("../deploy/bin/etcdctl").toRealPath().toString(), words);
    }
    var variables = Map.of("ETCDCTL_ENDPOINTS", CLUSTER.member(0).clientEndpoint().toString());
    Etcdctl.Outcome ended = Etcdctl.ours(Console.Name.ETCDCTL, variables, "", words);
    return outcome(ended.status(), ended.out(), ended.err());
  }

  private static Outcome process(String program, List<String> words)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("env", "--default-signal=INT", program));
    command.addAll(words);
    Path out = home.resolve("out");
    Path err = home.resolve("err");
    var builder = TestProcess.builder(command);
    builder.environment().put("ETCDCTL_API", "2");
    builder.environment().put("ETCDCTL_ENDPOINTS", CLUSTER.member(0).clientEndpoint().toString());
    builder.redirectInput(Redirect.from(Path.of("/dev/null").toFile()));
    builder.redirectOutput(out.toFile()).redirectError(err.toFile());
    int status = builder.start().waitFor();
    return outcome(status, Files.readString(out), Files.readString(err));
  }

  /** Returns the outcome without the parts that necessarily differ. */
  private static Outcome outcome(int status, String out, String err) {
    return new Outcome(status, alike(out), alike(err));
  }

  private static String alike(String text) {
    return text.replaceAll("/(theirs|ours)", "DIR")
        .replaceAll("(Index\"?: ?|\\[|!= |/0*)\\d+", "$1N")
        .replaceAll("\"ttl\":[1-9]\\d\\b", "\"ttl\":100") // it counts down between two commands
        .replaceAll("\"expiration\":\"[^\"]*\"", "\"expiration\":T");
  }
}
