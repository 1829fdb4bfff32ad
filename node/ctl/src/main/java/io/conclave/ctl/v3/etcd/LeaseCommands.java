package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.LeaseRenewal;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoJson;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseLeasesRequest;
import io.conclave.net.grpc.LeaseLeasesResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseRevokeResponse;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LeaseTimeToLiveResponse;
import io.conclave.net.grpc.Message;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The group {@code lease}. */
@Command(
    name = "lease",
    description = "grant, renew, list and revoke leases",
    subcommands = {
      LeaseCommands.Grant.class,
      LeaseCommands.Revoke.class,
      LeaseCommands.TimeToLive.class,
      LeaseCommands.All.class,
      LeaseCommands.KeepAlive.class,
      LeasePrune.class,
      LeaseEndSessions.class
    })
public final class LeaseCommands {
  /** A command whose only argument is a lease. */
  abstract static class LeaseCommand extends V3Command {
    @Parameters(
        paramLabel = "ID",
        hideParamSyntax = true,
        description = "the lease, in hexadecimal")
    List<String> arguments = new ArrayList<>();

    final long id(String ifMissing) throws Failure {
      return GoNumbers.parse(
          only(arguments, ifMissing), 16, "bad lease ID arg (%s), expecting ID in Hex");
    }
  }

  /**
   * Prints a response as etcdctl prints its client's types for leases: the JSON has the fields of
   * the header at the top level, followed by {@code json}.
   */
  private static void print(
      Printer printer, Message response, String json, Runnable simple, Runnable fields)
      throws Failure {
    if (printer.format() == Printer.Format.JSON) {
      String header = GoJson.of(Printer.headerOf(response));
      printer.line(
          header.substring(0, header.length() - 1) + (header.length() > 2 ? "," : "") + json + "}");
    } else {
      printer.print(
          response,
          simple,
          () -> {
            printer.header(response);
            fields.run();
          });
    }
  }

  static String describe(long id, long granted, long remaining) {
    return "lease %s granted with TTL(%ds), remaining(%ds)"
        .formatted(Printer.leaseId(id), granted, remaining);
  }

  /** Prints the response of a grant or a renewal. */
  private static void printTtl(
      Printer printer, Message response, long id, long ttl, String verb, String moreJson)
      throws Failure {
    print(
        printer,
        response,
        "\"ID\":" + id + ",\"TTL\":" + ttl + moreJson,
        () -> printer.line("lease " + Printer.leaseId(id) + " " + verb.formatted(ttl)),
        () -> {
          printer.leaseField("ID", id);
          printer.field("TTL", ttl);
        });
  }

  @Command(name = "grant", description = "create a lease")
  static final class Grant extends V3Command {
    @Parameters(
        paramLabel = "TTL",
        hideParamSyntax = true,
        description = "seconds until the lease expires")
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      String ttl = only(arguments, "lease grant command needs TTL argument");
      LeaseGrantRequest request =
          new LeaseGrantRequest().ttl(GoNumbers.parse(ttl, 10, "bad TTL (%s)"));
      try {
        Printer printer = printer();
        var response = client().call(LeaseService.LEASE_GRANT, request);
        printTtl(
            printer,
            response,
            response.id(),
            response.ttl(),
            "granted with TTL(%ds)",
            ",\"Error\":\"\"");
      } catch (CallFailure failure) {
        throw failure.reworded(Failure.REFUSED, "failed to grant lease (%s)");
      }
    }
  }

  @Command(name = "revoke", description = "end a lease and delete its keys")
  static final class Revoke extends LeaseCommand {

    @Override
    public void run() throws Failure {
      long id = id("lease revoke command needs 1 argument");
      Printer printer = printer();
      try {
        LeaseRevokeResponse response =
            client().call(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(id));
        printer.print(response, () -> printer.line("lease " + Printer.leaseId(id) + " revoked"));
      } catch (CallFailure failure) {
        throw failure.reworded(Failure.REFUSED, "failed to revoke lease (%s)");
      }
    }
  }

  @Command(name = "timetolive", description = "print the remaining time of a lease")
  static final class TimeToLive extends LeaseCommand {

    @Option(names = "--keys", description = "also print the keys of the lease")
    boolean withKeys;

    @Override
    public void run() throws Failure {
      long id = id("lease timetolive command needs lease ID as argument");
      LeaseTimeToLiveResponse response;
      try {
        response =
            client()
                .call(
                    LeaseService.LEASE_TIME_TO_LIVE,
                    new LeaseTimeToLiveRequest().id(id).keys(withKeys));
      } catch (CallFailure failure) {
        throw failure.reworded(Failure.NO_CONNECTION, "%s");
      }
      long ttl = response.ttl();
      long granted = response.grantedTtl();
      List<Bytes> keys = response.keys();
      String keysJson =
          keys.isEmpty()
              ? "null"
              : keys.stream()
                  .map(key -> Base64.getEncoder().encodeToString(key.unsafeArray()))
                  .collect(Collectors.joining("\",\"", "[\"", "\"]"));
      Printer printer = printer();
      print(
          printer,
          response,
          "\"id\":%d,\"ttl\":%d,\"granted-ttl\":%d,\"keys\":%s"
              .formatted(id, ttl, granted, keysJson),
          () -> printSimple(printer, id, ttl, granted, keys),
          () -> {
            printer.leaseField("ID", id);
            printer.field("TTL", ttl);
            printer.field("GrantedTTL", granted);
            keys.forEach(key -> printer.quotedField("Key", key));
          });
    }

    private void printSimple(Printer printer, long id, long ttl, long granted, List<Bytes> keys) {
      if (granted == 0 && ttl == -1) {
        printer.line("lease " + Printer.leaseId(id) + " already expired");
        return;
      }
      printer.out().print(describe(id, granted, ttl));
      printer.out().print(withKeys ? ", attached keys([" : "");
      for (int i = 0; i < keys.size(); i++) {
        printer.out().print(i == 0 ? "" : " ");
        printer.out().writeBytes(keys.get(i).unsafeArray());
      }
      printer.line(withKeys ? "])" : "");
    }
  }

  @Command(name = "list", description = "print all leases")
  static final class All extends V3Command {
    @Override
    public void run() throws Failure {
      LeaseLeasesResponse response;
      try {
        response = client().call(LeaseService.LEASE_LEASES, new LeaseLeasesRequest());
      } catch (CallFailure failure) {
        throw failure.reworded(Failure.NO_CONNECTION, "%s");
      }
      List<Long> ids = response.leases().stream().map(lease -> lease.id()).toList();
      Printer printer = printer();
      print(
          printer,
          response,
          ids.stream()
              .map(id -> "{\"id\":" + id + "}")
              .collect(Collectors.joining(",", "\"leases\":[", "]")),
          () -> {
            printer.line("found " + ids.size() + " leases");
            ids.forEach(id -> printer.line(Printer.leaseId(id)));
          },
          () -> ids.forEach(id -> printer.leaseField("ID", id)));
    }
  }

  @Command(name = "keep-alive", description = "renew a lease until Ctrl-C")
  static final class KeepAlive extends LeaseCommand {

    @Option(names = "--once", description = "renew it once and exit")
    boolean once;

    @Override
    public void run() throws Failure {
      long id = id("lease keep-alive command needs lease ID as argument");
      try (var renewal = new LeaseRenewal(client(), id)) {
        for (var response = renewal.next(); response.ttl() > 0; response = renewal.next()) {
          printTtl(
              printer(), response, response.id(), response.ttl(), "keepalived with TTL(%d)", "");
          console().out().flush();
          if (once) {
            return;
          }
        }
      } catch (CallFailure failure) {
        throw failure.reworded(Failure.NO_CONNECTION, "%s");
      }
      if (once) {
        throw Exit.BAD_CONNECTION.because(EtcdError.LEASE_NOT_FOUND.message());
      }
      if (printer().format() == Printer.Format.SIMPLE) {
        printer().line("lease " + Printer.leaseId(id) + " expired or revoked.");
      }
    }
  }
}
