package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.faults.SystemdHost;
import io.conclave.testkit.faults.SystemdHosts;
import io.conclave.testkit.process.ReleasedBuild;
import io.conclave.testkit.process.ShellScript;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guide to production on three hosts and a workstation, and then the page of symptoms
 * on the same cluster. With {@code -Dconclave.rewrite=true}, it writes the output of the run into
 * the pages.
 */
@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Needs({
  Program.HOST_TREE,
  Program.CGROUPS,
  Program.NAMESPACES,
  Program.DNSMASQ,
  Program.CC,
  Program.MINIO,
  Program.PROMTOOL
})
final class ProductionGuideTest {
  private static final Path ROOT = ShellScript.root();
  private static final List<Path> PAGES =
      List.of(Path.of("docs/start/production.md"), Path.of("docs/troubleshooting.md"));

  @Test
  void theCommandsPrintWhatThePagesShow() throws Exception {
    Map<String, String> outputs = follow(ROOT);
    for (Path page : PAGES) {
      compareOutputs(ROOT.resolve(page), outputs);
    }
  }

  /** The script checks the results. The wording of the output may have changed. */
  @Test
  void theCommandsOfThePreviousReleaseStillWork(@TempDir Path release) throws Exception {
    ReleasedBuild.unpack(release);
    follow(release);
  }

  /** Runs the pages of a source tree with this build, and returns the output of each step. */
  private static Map<String, String> follow(Path tree) throws Exception {
    Map<String, String> steps = new HashMap<>();
    for (Path page : PAGES) {
      for (GuidePage.Step step : new GuidePage(Files.readString(tree.resolve(page))).steps()) {
        steps.put(
            step.name(), step.commands().replace("https://s3.example.com", "http://10.0.0.4:9000"));
      }
    }
    try (var hosts = SystemdHosts.boot(4)) {
      SystemdHost workstation = equipWorkstation(hosts);
      for (var step : steps.entrySet()) {
        workstation.write("steps/" + step.getKey(), step.getValue());
      }
      workstation.run("DEPLOY=/usr; . /share/manual/processes.sh; . /share/manual/guide.sh");
      Map<String, String> outputs = new HashMap<>();
      for (String name : steps.keySet()) {
        // The first line keeps the indentation of the output.
        SystemdHost.Result read = workstation.attempt("echo output; cat steps/" + name + ".out");
        assertEquals(0, read.exitCode(), "guide.sh does not run " + name);
        outputs.put(name, (read.output() + "\n").substring("output\n".length()));
      }
      return outputs;
    }
  }

  /** Gives the last host the programs of the guide, and root's access to all hosts. */
  private static SystemdHost equipWorkstation(SystemdHosts hosts) throws Exception {
    Packages.shareWith(hosts);
    hosts.share(ROOT.resolve("testkit/src/test/resources/manual"), "manual");
    hosts.share(Program.MINIO.path(), "minio");
    hosts.share(Program.PROMTOOL.path(), "promtool");
    SystemdHost workstation = hosts.all().getLast();
    workstation.run("ln -s /share/minio /share/promtool /usr/local/bin");
    String key =
        workstation.run(
            "mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cat"
                + " .ssh/id_ed25519.pub");
    for (SystemdHost host : hosts.all()) {
      host.write(".ssh/authorized_keys", key);
      host.useQuickJava();
      host.run("systemctl start ssh");
      workstation.await("ssh-keyscan -t ed25519 " + host.address() + " >>.ssh/known_hosts");
    }
    return workstation;
  }

  private static void compareOutputs(Path file, Map<String, String> outputs) throws IOException {
    var page = new GuidePage(Files.readString(file));
    if (Boolean.getBoolean("conclave.rewrite")) {
      page = page.withOutputs(outputs);
      Files.writeString(file, page.text());
    }
    for (GuidePage.Step step : page.steps()) {
      List<String> printed = wording(outputs.get(step.name()));
      step.shownOutput().ifPresent(shown -> assertEquals(wording(shown), printed, step.name()));
    }
  }

  /** Leaves out what differs between runs: ids, times, sizes, and the order of the members. */
  private static List<String> wording(String output) {
    return output
        .lines()
        .map(line -> line.replaceAll("\\w*\\d[\\w.]*", "#").replaceAll(" +", " ").strip())
        .sorted()
        .toList();
  }
}
