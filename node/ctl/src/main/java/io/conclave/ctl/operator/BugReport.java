package io.conclave.ctl.operator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.api.EtcdVersion;
import io.conclave.client.ClusterClient.Request;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.node.flags.BuildVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Implements {@code debug}: collects the status and metrics of all members, and the output of
 * {@code doctor}, in one zip file for troubleshooting. None of the responses contains a key, a
 * value or a password.
 */
public final class BugReport {
  private static final List<String> PATHS =
      List.of(
          "/version",
          "/readyz",
          "/v2/members",
          "/v2/members/leader",
          "/v2/stats/self",
          "/v2/stats/leader",
          "/v2/stats/store",
          Diagnosis.PATH,
          "/metrics");

  private final Arguments arguments;
  private final Console console;

  public BugReport(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  public void run() throws Failure {
    arguments.require(1, "debug needs the name of a new FILE.zip");
    Path file = Path.of(arguments.positional().getFirst());
    Cluster cluster = Cluster.given(arguments, console, ErrorFormat.IN_DETAIL);
    try (var zip =
        new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW), UTF_8)) {
      add(zip, "here.txt", localInfo());
      add(zip, "doctor.txt", doctor());
      for (MemberReport member : Reports.ofAll(cluster).members()) {
        add(zip, member.id() + "/problems.txt", String.join("\n", member.contact().problems()));
        for (String path : member.contact().responded() ? PATHS : List.<String>of()) {
          add(zip, member.id() + path + ".txt", fetch(cluster, member.contact().url(), path));
        }
      }
    } catch (IOException failed) {
      throw new Failure(Failure.REFUSED, "cannot write " + file + ": " + failed);
    }
    console
        .out()
        .println(
            file
                + " contains no keys, values or passwords, but it has the names and addresses of"
                + " the members, and of any client or prefix near a limit: review it before"
                + " you send it. Also send the log of any member that"
                + " has a problem.");
  }

  private static String localInfo() {
    return BuildVersion.text(EtcdVersion.V3)
        + "Processors: %d\n".formatted(Runtime.getRuntime().availableProcessors());
  }

  private String doctor() {
    var findings = new ByteArrayOutputStream();
    try (var out = new PrintStream(findings, false, UTF_8)) {
      try {
        new Doctor(arguments, new Console(console.in(), out, out, console.variables())).run();
      } catch (Failure unhealthy) {
        out.println(unhealthy.getMessage());
      }
    }
    return findings.toString(UTF_8);
  }

  private static String fetch(Cluster cluster, String url, String path) {
    try {
      return cluster.sendTo(url, Request.get(path)).body().utf8();
    } catch (IOException | Failure silent) {
      return String.valueOf(silent.getMessage());
    }
  }

  private static void add(ZipOutputStream zip, String name, String text) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(text.getBytes(UTF_8));
    zip.closeEntry();
  }
}
