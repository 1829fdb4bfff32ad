package io.conclave.testkit.faults;

import io.conclave.ctl.connection.Json;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A diagnosis, as {@code doctor} prints it or the web page shows it. */
record Statement(String headline, String findings, String notes) {
  private static final Pattern MAY_FAIL = Pattern.compile("(\\d+) may fail");

  static Statement ofDoctor(HostedCluster cluster) throws IOException, InterruptedException {
    String endpoints =
        cluster.hosts().stream()
            .map(host -> host.url(Host.CLIENT_PORT).toString())
            .collect(Collectors.joining(","));
    String text =
        cluster.shell.run(
                "\"$1\" --endpoints \"$2\" doctor || :",
                LaunchCommand.conclavectl().toString(),
                endpoints)
            + "\nnote:";
    int findings = text.indexOf('\n');
    int notes = text.indexOf("note:", findings);
    return new Statement(
        text.substring(0, findings),
        text.substring(findings, notes).strip(),
        text.substring(notes));
  }

  static Statement ofPage(Host host) {
    Json page = HostedCluster.json(host, WireRequest.get(Diagnosis.PATH));
    return new Statement(
        page.at("headline").text(), String.join("\n", page.at("findings").texts()), "");
  }

  /** Returns the words before the colon, such as {@code At risk}. */
  String verdict() {
    return headline.replaceFirst(":.*", "");
  }

  boolean isHealthy() {
    return verdict().equals("Healthy") && findings.isEmpty();
  }

  boolean callsQuorumSafe() {
    return Set.of("Healthy", "Needs attention").contains(verdict());
  }

  boolean saysWritesFail() {
    return headline.matches(".*(Writes|Puts) (wait or )?fail\\.");
  }

  /** A safe quorum promises one failure, also if the headline gives no number. */
  int mayFail() {
    Matcher number = MAY_FAIL.matcher(headline);
    return number.find() ? Integer.parseInt(number.group(1)) : callsQuorumSafe() ? 1 : 0;
  }

  @Override
  public String toString() {
    return headline + " " + findings.replaceAll("\\s+", " ");
  }
}
