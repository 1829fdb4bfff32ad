package io.conclave.ctl.v3;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.net.grpc.Message;
import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member} and its commands. */
@Command(
    name = "member",
    description = "add, remove, update, promote or list members",
    subcommands = {
      MemberGroup.Add.class,
      MemberGroup.Remove.class,
      MemberGroup.Update.class,
      MemberGroup.Promote.class,
      MemberGroup.ListAll.class
    })
final class MemberGroup {
  /** Parses the value of {@code --peer-urls}. */
  private static List<String> peerUrls(String list) throws Failure {
    if (list.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because("member peer urls not provided");
    }
    List<String> urls = List.of(list.split(",", -1));
    Optional<String> problem = MemberUrl.problemOf(urls);
    if (problem.isPresent()) {
      throw Exit.ERROR.because(
          problem.get().replace("must be http or https", "must be http, https, unix, or unixs"));
    }
    return urls;
  }

  @Command(name = "add", description = "add a member, and print the variables for its start")
  static final class Add extends AdminCommand {
    @Parameters(paramLabel = "NAME", hideParamSyntax = true, description = "its future --name")
    List<String> arguments = new ArrayList<>();

    @Option(names = "--peer-urls", paramLabel = "URL,...", description = "its peer URLs")
    String urls = "";

    @Option(names = "--learner", description = "give it no vote until 'member promote'")
    boolean learner;

    @Override
    void run() throws Failure {
      if (arguments.size() > 1) {
        throw Exit.BAD_ARGUMENTS.because(
            arguments.stream()
                .filter(word -> word.toLowerCase(Locale.ROOT).startsWith("http"))
                .map(url -> ", did you mean --peer-urls=" + url)
                .collect(Collectors.joining("", "too many arguments", "")));
      }
      String name = only(arguments, "member name not provided");
      Message request =
          Message.of("MemberAddRequest")
              .setTexts("peerURLs", peerUrls(urls))
              .set("isLearner", learner);
      Message response = client().call("Cluster/MemberAdd", request);
      long id = response.message("member").map(member -> member.number("ID")).orElse(0L);
      List<String> cluster = new ArrayList<>();
      for (Message member : response.messages("members")) {
        String known = member.number("ID") == id ? name : member.bytes("name").utf8();
        member.texts("peerURLs").forEach(url -> cluster.add(known + "=" + url));
      }
      printWithoutFields(
          response,
          "Member %16x added to cluster %16x".formatted(id, header(response).number("cluster_id")),
          "",
          variable("NAME", name),
          variable("INITIAL_CLUSTER", String.join(",", cluster)),
          variable("INITIAL_ADVERTISE_PEER_URLS", urls),
          variable("INITIAL_CLUSTER_STATE", "existing"));
    }

    private static String variable(String name, String value) {
      return "ETCD_" + name + "=" + GoQuoting.quote(Words.bytes(value));
    }
  }

  /** A command that changes one existing member. */
  abstract static class Change extends AdminCommand {
    @Parameters(paramLabel = "ID", hideParamSyntax = true, description = "as in 'member list'")
    List<String> arguments = new ArrayList<>();

    final long id() throws Failure {
      return GoNumbers.parseId(
          only(arguments, "member ID is not provided"),
          "bad member ID arg (%s), expecting ID in Hex");
    }

    final void send(String call, Message request, String outcome) throws Failure {
      Message response = client().call(call, request);
      long cluster = header(response).number("cluster_id");
      printWithoutFields(
          response,
          "Member %16x %s cluster %16x".formatted(request.number("ID"), outcome, cluster));
    }
  }

  @Command(name = "remove", description = "remove a member")
  static final class Remove extends Change {
    @Override
    void run() throws Failure {
      send(
          "Cluster/MemberRemove",
          Message.of("MemberRemoveRequest").set("ID", id()),
          "removed from");
    }
  }

  @Command(name = "update", description = "change the peer URLs of a member")
  static final class Update extends Change {
    @Option(names = "--peer-urls", paramLabel = "URL,...", description = "the new peer URLs")
    String urls = "";

    @Override
    void run() throws Failure {
      Message request =
          Message.of("MemberUpdateRequest").set("ID", id()).setTexts("peerURLs", peerUrls(urls));
      send("Cluster/MemberUpdate", request, "updated in");
    }
  }

  @Command(name = "promote", description = "make a learner a voter")
  static final class Promote extends Change {
    @Override
    void run() throws Failure {
      send(
          "Cluster/MemberPromote",
          Message.of("MemberPromoteRequest").set("ID", id()),
          "promoted in");
    }
  }

  @Command(
      name = "list",
      description = "list the members: ID, status, name, peer URLs, client URLs, is learner")
  static final class ListAll extends AdminCommand {
    @Parameters(hidden = true)
    List<String> ignored = new ArrayList<>();

    @Option(
        names = "--consistency",
        paramLabel = "l|s",
        description = "linearizable, which needs a quorum, or serializable (s)")
    String consistency = "s";

    @Override
    void run() throws Failure {
      if (!Set.of("l", "s").contains(consistency)) {
        throw Exit.BAD_FEATURE.because("unknown consistency flag \"" + consistency + "\"");
      }
      Message request =
          Message.of("MemberListRequest").set("linearizable", consistency.equals("l"));
      Message response = client().call("Cluster/MemberList", request);
      Printer printer = printer();
      if (printer.format() == Printer.Format.PROTOBUF) {
        print(response);
        return;
      }
      Table table = new Table("ID", "status", "name", "peer addrs", "client addrs", "is learner");
      for (Message member : response.messages("members")) {
        table.add(
            Long.toHexString(member.number("ID")),
            member.bytes("name").isEmpty() ? "unstarted" : "started",
            member.bytes("name").utf8(),
            String.join(",", member.texts("peerURLs")),
            String.join(",", member.texts("clientURLs")),
            member.flag("isLearner"));
      }
      String json = GoJson.of(response);
      printReport(table, printer.hex() ? withHexIds(json) : json, () -> fields(printer, response));
    }

    /** Quotes inside JSON strings are escaped, so the pattern only matches field names. */
    private static String withHexIds(String json) {
      return Pattern.compile("(?<=[{,]\"(?:cluster_id|member_id|ID)\":)\\d+")
          .matcher(json)
          .replaceAll(id -> "\"%x\"".formatted(Long.parseUnsignedLong(id.group())));
    }

    private static void fields(Printer printer, Message response) {
      printer.header(response);
      for (Message member : response.messages("members")) {
        printer.field("ID", Long.toUnsignedString(member.number("ID")));
        printer.quotedField("Name", member.bytes("name"));
        member.texts("peerURLs").forEach(url -> printer.quotedField("PeerURL", Bytes.utf8(url)));
        member
            .texts("clientURLs")
            .forEach(url -> printer.quotedField("ClientURL", Bytes.utf8(url)));
        printer.field("IsLearner", member.flag("isLearner"));
        printer.line("");
      }
    }
  }
}
