package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoJson;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Table;
import io.conclave.go.GoText;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AlarmResponse;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HashKVRequest;
import io.conclave.net.grpc.HashKVResponse;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.StatusResponse;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;

/** {@code endpoint} and its commands. */
@Command(
    name = "endpoint",
    description = "show the health, status or hash of each endpoint",
    subcommands = {
      EndpointGroup.Health.class,
      EndpointGroup.Status.class,
      EndpointGroup.Hash.class
    })
public final class EndpointGroup {
  @Option(
      names = "--cluster",
      scope = ScopeType.INHERIT,
      description = "use the client URLs of all members")
  boolean cluster;

  /** A command of this group. */
  abstract static class Report extends PerEndpointCommand {
    @ParentCommand EndpointGroup group;

    @Override
    final boolean isForCluster() {
      return group.cluster;
    }

    /** Prints the failures, and returns the other results. */
    final <R extends Message> List<Result<R>> responses(List<Result<R>> results, String subject) {
      for (Result<R> result : results) {
        if (result.response().isEmpty()) {
          printFailure("Failed to get the " + subject + " of endpoint %s (%s)", result);
        }
      }
      return results.stream().filter(result -> result.response().isPresent()).toList();
    }

    /** Returns a JSON array that has each response in the field {@code name}. */
    static <R extends Message> String json(List<Result<R>> responses, String name) {
      return responses.stream()
          .map(result ->
              "{\"Endpoint\":%s,\"%s\":%s}"
                  .formatted(
                      GoJson.string(result.endpoint()),
                      name,
                      GoJson.of(result.response().orElseThrow())))
          .collect(Collectors.joining(",", "[", "]"));
    }
  }

  @Command(name = "health", description = "check that each endpoint has a quorum and no alarm")
  static final class Health extends Report {
    @Override
    public void run() throws Failure {
      List<Result<AlarmResponse>> results = callAll(Health::check);
      Printer printer = printer();
      if (printer.format() == Printer.Format.SIMPLE) {
        results.forEach(this::printSentence);
      } else {
        Table table = new Table("endpoint", "health", "took", "error");
        for (Result<AlarmResponse> result : results) {
          printDetail(result.detail());
          table.add(result.endpoint(), isHealthy(result), took(result), result.error());
        }
        String json = results.stream().map(Health::json).collect(Collectors.joining(",", "[", "]"));
        printReport(table, json, () -> results.forEach(result -> fields(printer, result)));
      }
      if (!results.stream().allMatch(Health::isHealthy)) {
        throw Exit.ERROR.because("unhealthy cluster");
      }
    }

    /** Reads a key through the quorum, and then the alarms. A user needs no permission for it. */
    private static AlarmResponse check(Client endpoint) throws Failure {
      endpoint.callUnless(
          EtcdError.PERMISSION_DENIED, KvService.RANGE, new RangeRequest().key("health"));
      AlarmResponse alarms =
          endpoint
              .callUnless(EtcdError.PERMISSION_DENIED, MaintenanceService.ALARM, new AlarmRequest())
              .orElse(new AlarmResponse());
      if (!alarms.alarms().isEmpty()) {
        throw Exit.ERROR.because(
            alarms.alarms().stream()
                .map(alarm -> AlarmGroup.typeOf(alarm) + " ")
                .collect(Collectors.joining("", "Active Alarm(s): ", "")));
      }
      return alarms;
    }

    private static boolean isHealthy(Result<AlarmResponse> result) {
      return result.response().isPresent();
    }

    private void printSentence(Result<AlarmResponse> result) {
      if (isHealthy(result)) {
        printLines(
            "%s is healthy: successfully committed proposal: took = %s"
                .formatted(result.endpoint(), took(result)));
      } else {
        printFailure("%s is unhealthy: failed to commit proposal: %s", result);
      }
    }

    private static String json(Result<AlarmResponse> result) {
      return "{\"endpoint\":%s,\"health\":%s,\"took\":\"%s\"%s}"
          .formatted(
              GoJson.string(result.endpoint()),
              isHealthy(result),
              took(result),
              isHealthy(result) ? "" : ",\"error\":" + GoJson.string(result.error()));
    }

    private static void fields(Printer printer, Result<AlarmResponse> result) {
      printer.quotedField("Endpoint", Bytes.utf8(result.endpoint()));
      printer.field("Health", isHealthy(result));
      printer.field("Took", took(result));
      printer.field("Error", result.error());
      printer.line("");
    }

    private static String took(Result<AlarmResponse> result) {
      return GoText.text(result.took());
    }
  }

  @Command(
      name = "status",
      description =
          "print for each endpoint: ID, version, size, is leader, is learner, term, index, applied"
              + " index, errors")
  static final class Status extends Report {
    @Override
    public void run() throws Failure {
      List<Result<StatusResponse>> results =
          callAll(endpoint -> endpoint.call(MaintenanceService.STATUS, new StatusRequest()));
      List<Result<StatusResponse>> responses = responses(results, "status");
      Table table =
          new Table(
              "endpoint",
              "ID",
              "version",
              "storage version",
              "db size",
              "in use",
              "percentage not in use",
              "quota",
              "is leader",
              "is learner",
              "raft term",
              "raft index",
              "raft applied index",
              "errors",
              "downgrade target version",
              "downgrade enabled");
      for (Result<StatusResponse> result : responses) {
        StatusResponse status = result.response().orElseThrow();
        long id = status.headerOrEmpty().memberId();
        table.add(
            result.endpoint(),
            Long.toHexString(id),
            status.version(),
            status.storageVersion(),
            Table.size(status.dbSize()),
            Table.size(status.dbSizeInUse()),
            (status.dbSize() == 0 ? 0 : 100 - status.dbSizeInUse() * 100 / status.dbSize()) + "%",
            Table.size(status.dbSizeQuota()),
            status.leader() == id,
            status.isLearner(),
            status.raftTerm(),
            status.raftIndex(),
            status.raftAppliedIndex(),
            String.join(", ", status.errors()),
            status.downgradeInfoOrEmpty().targetVersion(),
            status.downgradeInfoOrEmpty().enabled());
      }
      if (!console().isEtcd37()) {
        table =
            table.without(
                "storage version",
                "in use",
                "percentage not in use",
                "quota",
                "downgrade target version",
                "downgrade enabled");
      }
      Printer printer = printer();
      printReport(
          table, json(responses, "Status"), () -> responses.forEach(one -> fields(printer, one)));
      if (responses.size() < results.size()) {
        throw Exit.ERROR.silently();
      }
    }

    private static void fields(Printer printer, Result<StatusResponse> result) {
      StatusResponse status = result.response().orElseThrow();
      printer.header(status);
      printer.quotedField("Version", status.versionBytes());
      printer.quotedField("StorageVersion", status.storageVersionBytes());
      printer.field("DBSize", status.dbSize());
      printer.field("DBSizeInUse", status.dbSizeInUse());
      printer.field("DBSizeQuota", status.dbSizeQuota());
      printer.field("Leader", Long.toUnsignedString(status.leader()));
      printer.field("IsLearner", status.isLearner());
      printer.field("RaftIndex", status.raftIndex());
      printer.field("RaftTerm", status.raftTerm());
      printer.field("RaftAppliedIndex", status.raftAppliedIndex());
      printer.field("Errors", "[" + String.join(" ", status.errors()) + "]");
      printer.quotedField("Endpoint", Bytes.utf8(result.endpoint()));
      printer.quotedField(
          "DowngradeTargetVersion", status.downgradeInfoOrEmpty().targetVersionBytes());
      printer.field("DowngradeEnabled", status.downgradeInfoOrEmpty().enabled());
      printer.line("");
    }
  }

  @Command(name = "hashkv", description = "print a hash of the keys of each endpoint")
  static final class Hash extends Report {
    @Option(names = "--rev", paramLabel = "REVISION", description = "hash this revision (newest)")
    long revision;

    @Override
    public void run() throws Failure {
      List<Result<HashKVResponse>> results =
          callAll(endpoint ->
              endpoint.call(MaintenanceService.HASH_KV, new HashKVRequest().revision(revision)));
      List<Result<HashKVResponse>> responses = responses(results, "hash");
      Table table = new Table("endpoint", "hash", "hash revision");
      responses.forEach(one ->
          table.add(
              one.endpoint(),
              one.response().orElseThrow().hash(),
              one.response().orElseThrow().hashRevision()));
      Printer printer = printer();
      printReport(
          console().isEtcd37() ? table : table.without("hash revision"),
          json(responses, "HashKV"),
          () -> responses.forEach(one -> fields(printer, one)));
      for (Result<HashKVResponse> result : results.reversed()) {
        if (result.response().isEmpty()) {
          throw Exit.ERROR.because(result.error());
        }
      }
    }

    private static void fields(Printer printer, Result<HashKVResponse> result) {
      HashKVResponse hash = result.response().orElseThrow();
      printer.header(hash);
      printer.quotedField("Endpoint", Bytes.utf8(result.endpoint()));
      printer.field("Hash", hash.hash());
      printer.field("HashRevision", hash.hashRevision());
      printer.line("");
    }
  }
}
