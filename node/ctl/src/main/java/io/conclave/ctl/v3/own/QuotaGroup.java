package io.conclave.ctl.v3.own;

import io.conclave.base.ByteSize;
import io.conclave.base.Bytes;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.QuotaDeleteRequest;
import io.conclave.net.grpc.QuotaListRequest;
import io.conclave.net.grpc.QuotaListResponse;
import io.conclave.net.grpc.QuotaService;
import io.conclave.net.grpc.QuotaSetRequest;
import io.conclave.net.grpc.Usage;
import io.conclave.net.grpc.UsageGetRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code quota} and its commands. */
@Command(
    name = "quota",
    description = "limit the size of prefixes",
    subcommands = {QuotaGroup.SetLimit.class, QuotaGroup.ListAll.class, QuotaGroup.Delete.class})
public final class QuotaGroup {

  /** Parses a number of bytes, which may have a decimal or binary unit. */
  static long parseSize(Bytes text) throws Failure {
    long bytes = ByteSize.parse(text.utf8()).orElse(0);
    if (bytes > 0) {
      return bytes;
    }
    throw Exit.BAD_ARGUMENTS.because(
        "invalid size \""
            + TerminalText.of(text)
            + "\": give a positive size below 8 EiB, such as 65536, 500MB or 1.5GiB");
  }

  private static Bytes checkedPrefix(Bytes prefix) throws Failure {
    Optional<String> problem = PrefixQuota.problemOf(prefix);
    if (problem.isPresent()) {
      throw Exit.BAD_ARGUMENTS.because(problem.get());
    }
    return prefix;
  }

  @Command(name = "set", description = "set or change the quota of a prefix")
  static final class SetLimit extends AdminCommand {
    @Parameters(
        paramLabel = "PREFIX SIZE",
        hideParamSyntax = true,
        description = "a prefix that ends with /, and a size such as 500MB or 2GiB")
    List<Bytes> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      requireCount(arguments, 2, "quota set takes a prefix and a size, such as /app/ 500MB");
      Bytes prefix = checkedPrefix(arguments.getFirst());
      long limit = parseSize(arguments.getLast());
      var response =
          client()
              .call(QuotaService.QUOTA_SET, new QuotaSetRequest().prefix(prefix).limitBytes(limit));
      Usage used =
          client()
              .call(
                  HistoryService.USAGE_GET,
                  new UsageGetRequest().prefix(prefix).limit(1).liveOnly(true))
              .totalOrEmpty();
      print(
          response,
          "The quota of %s is now %s. The prefix has %s, which take %s."
              .formatted(
                  TerminalText.of(prefix),
                  ByteSize.format(limit),
                  TerminalText.count(used.keys(), "key"),
                  ByteSize.format(used.liveBytes())));
      if (used.keys() == 0 && prefix.utf8().contains("*")) {
        console().out().flush();
        console()
            .err()
            .println(
                "Warning: a quota takes no pattern, so * is no wildcard here. Remove this quota"
                    + " with 'quota del', and set one for each prefix.");
      }
    }
  }

  @Command(
      name = "del",
      aliases = "delete",
      description = "remove the quota of a prefix, and keep its keys")
  static final class Delete extends AdminCommand {
    @Parameters(paramLabel = "PREFIX", hideParamSyntax = true, description = "as in quota list")
    List<Bytes> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      Bytes prefix = checkedPrefix(only(arguments, "quota del takes one prefix"));
      print(
          client().call(QuotaService.QUOTA_DELETE, new QuotaDeleteRequest().prefix(prefix)),
          "The quota of %s is removed.".formatted(TerminalText.of(prefix)));
    }
  }

  @Command(name = "list", description = "list the quotas and their use")
  static final class ListAll extends AdminCommand {
    @Override
    public void run() throws Failure {
      Printer printer = printer();
      refuseHex("quota list");
      QuotaListResponse response = client().call(QuotaService.QUOTA_LIST, new QuotaListRequest());
      switch (printer.format()) {
        case SIMPLE, TABLE -> QuotaReport.lines(response.quotas()).forEach(printer::line);
        case JSON -> printer.line("{\"quotas\":" + QuotaReport.json(response.quotas()) + "}");
        case FIELDS, PROTOBUF -> throw printer.unsupported();
      }
    }
  }
}
