package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.members.MemberSet;
import io.conclave.ctl.members.MemberSwitch;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Table;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberAddResponse;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberListResponse;
import io.conclave.net.grpc.MemberPromoteRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.MemberUpdateRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member} and its commands. */
@Command(
    name = "member",
    description = "add, remove, update, promote, set, switch or list members",
    subcommands = {
      MemberGroup.Add.class,
      MemberGroup.Remove.class,
      MemberGroup.Update.class,
      MemberGroup.Promote.class,
      MemberSet.class,
      MemberSwitch.class,
      MemberGroup.ListAll.class
    })
public final class MemberGroup {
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

  /** Refuses a second argument, which is where etcdctl 2 takes the peer URL. */
  private static void refuseExtra(List<String> arguments) throws Failure {
    if (arguments.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because(
          arguments.stream()
              .filter(word -> word.toLowerCase(Locale.ROOT).startsWith("http"))
              .map(url -> ", did you mean --peer-urls=" + url)
              .collect(Collectors.joining("", "too many arguments", "")));
    }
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
    public void run() throws Failure {
      refuseExtra(arguments);
      String name = only(arguments, "member name not provided");
      MemberAddRequest request = new MemberAddRequest().peerUrls(peerUrls(urls)).isLearner(learner);
      MemberAddResponse response = client().call(ClusterService.MEMBER_ADD, request);
      long id = response.member().map(member -> member.id()).orElse(0L);
      List<String> cluster = new ArrayList<>();
      for (Member member : response.members()) {
        String known = member.id() == id ? name : member.name();
        member.peerUrls().forEach(url -> cluster.add(known + "=" + url));
      }
      printWithoutFields(
          response,
          "Member %16x added%s to cluster %16x"
              .formatted(
                  id,
                  learner && console().isEtcd37() ? " as learner" : "",
                  response.headerOrEmpty().clusterId()),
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

    final <Q extends Message> void send(Rpc<Q, ?> call, Q request, String outcome) throws Failure {
      Message response = client().call(call, request);
      long cluster = Printer.headerOf(response).clusterId();
      printWithoutFields(response, "Member %16x %s cluster %16x".formatted(id(), outcome, cluster));
    }
  }

  @Command(name = "remove", description = "remove a member")
  static final class Remove extends Change {
    @Override
    public void run() throws Failure {
      send(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(id()), "removed from");
    }
  }

  @Command(name = "update", description = "change the peer URLs of a member")
  static final class Update extends Change {
    @Option(names = "--peer-urls", paramLabel = "URL,...", description = "the new peer URLs")
    String urls = "";

    @Override
    public void run() throws Failure {
      if (urls.isEmpty()) {
        refuseExtra(arguments);
      }
      MemberUpdateRequest request = new MemberUpdateRequest().id(id()).peerUrls(peerUrls(urls));
      send(ClusterService.MEMBER_UPDATE, request, "updated in");
    }
  }

  @Command(name = "promote", description = "make a learner a voter")
  static final class Promote extends Change {
    @Override
    public void run() throws Failure {
      send(ClusterService.MEMBER_PROMOTE, new MemberPromoteRequest().id(id()), "promoted in");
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
    public void run() throws Failure {
      MemberListRequest request =
          new MemberListRequest().linearizable(!isSerializable(consistency));
      MemberListResponse response = client().call(ClusterService.MEMBER_LIST, request);
      Printer printer = printer();
      if (printer.format() == Printer.Format.PROTOBUF) {
        print(response);
        return;
      }
      Table table = new Table("ID", "status", "name", "peer addrs", "client addrs", "is learner");
      for (Member member : response.members()) {
        table.add(
            Long.toHexString(member.id()),
            member.nameBytes().isEmpty() ? "unstarted" : "started",
            member.name(),
            String.join(",", member.peerUrls()),
            String.join(",", member.clientUrls()),
            member.isLearner());
      }
      printReport(table, printer.json(response), () -> fields(printer, response));
    }

    private static void fields(Printer printer, MemberListResponse response) {
      printer.header(response);
      for (Member member : response.members()) {
        printer.idField("ID", member.id());
        printer.quotedField("Name", member.nameBytes());
        member.peerUrls().forEach(url -> printer.quotedField("PeerURL", Bytes.utf8(url)));
        member.clientUrls().forEach(url -> printer.quotedField("ClientURL", Bytes.utf8(url)));
        printer.field("IsLearner", member.isLearner());
        printer.line("");
      }
    }
  }
}
