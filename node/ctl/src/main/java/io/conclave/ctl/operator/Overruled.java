package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Implements {@code overruled list} and {@code overruled give-up}. */
public final class Overruled {
  private static final String PATH = "/admin/overruled";

  private Overruled() {}

  public static void list(Arguments arguments, Console console) throws Failure {
    run("GET", "may have writes that the cluster lacks", arguments, console);
  }

  public static void giveUp(Arguments arguments, Console console) throws Failure {
    run(
        "DELETE",
        "is no longer reported, and keeps its files. With --auto-join it now joins; otherwise"
            + " replace it",
        arguments,
        console);
  }

  private static void run(String method, String result, Arguments arguments, Console console)
      throws Failure {
    arguments.require(0, arguments.topic() + " takes no arguments");
    String format = arguments.format();
    if (!List.of("simple", "json").contains(format)) {
      throw Failure.usage("overruled prints the formats simple and json, not " + format);
    }
    Cluster cluster = Cluster.given(arguments, console, Cluster.ErrorFormat.IN_DETAIL);
    var request = new Request(method, PATH, Map.of(), Bytes.EMPTY);
    Response response = cluster.send(request, Request.isSafe(method));
    if (response.status() != 200) {
      throw cluster.failure(
          switch (response.status()) {
            case 401 -> "permission denied: give --user root and its password";
            case 404 -> "this command needs Conclave, and this server lacks it";
            default -> TerminalText.line(response.status() + " " + response.body().utf8().strip());
          });
    }
    try {
      List<Json> members = Json.parse(response.body()).at("overruled").items();
      if (format.equals("json")) {
        console.out().println(TerminalText.line(response.body().utf8().strip()));
      } else if (members.isEmpty()) {
        console.out().println("No member has overruled writes.");
      } else {
        members.stream()
            .map(Overruled::name)
            .distinct()
            .forEach(name -> console.out().println(TerminalText.line(name + " " + result + ".")));
      }
    } catch (IOException malformed) {
      throw cluster.failure("the response is not JSON: check --endpoints");
    }
  }

  private static String name(Json member) {
    return member.at("address").text().isEmpty()
        ? "A member whose record is damaged"
        : "Member %s at %s".formatted(member.at("id").text(), member.at("address").text());
  }
}
