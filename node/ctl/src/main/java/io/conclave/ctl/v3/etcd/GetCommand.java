package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code get}. */
@Command(name = "get", description = "print a key or a range of keys")
public final class GetCommand extends V3Command implements Operation<RangeRequest> {
  @Parameters(
      paramLabel = "KEY [RANGE_END]",
      hideParamSyntax = true,
      description = "the range does not include its end")
  List<Bytes> arguments = new ArrayList<>();

  @Option(names = "--prefix", description = "get all keys that begin with KEY")
  boolean prefix;

  @Option(names = "--from-key", description = "get KEY and all keys after it")
  boolean fromKey;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "linearizable (l), or serializable (s) from one member's state")
  String consistency = "l";

  @Option(names = "--order", paramLabel = "ORDER", description = "ASCEND or DESCEND")
  String order = "";

  @Option(
      names = "--sort-by",
      paramLabel = "FIELD",
      description = "CREATE, KEY, MODIFY, VALUE or VERSION")
  String sortBy = "";

  @Option(names = "--limit", paramLabel = "COUNT", description = "maximum number of keys")
  long limit;

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "read the keys as they were at this revision")
  long revision;

  @Option(
      names = "--min-mod-rev",
      paramLabel = "REVISION",
      description = "only keys last modified at or after this revision")
  long minModified;

  @Option(
      names = "--max-mod-rev",
      paramLabel = "REVISION",
      description = "only keys last modified at or before this revision")
  long maxModified;

  @Option(
      names = "--min-create-rev",
      paramLabel = "REVISION",
      description = "only keys created at or after this revision")
  long minCreated;

  @Option(
      names = "--max-create-rev",
      paramLabel = "REVISION",
      description = "only keys created at or before this revision")
  long maxCreated;

  @Option(names = "--keys-only", description = "get no values")
  boolean keysOnly;

  @Option(
      names = "--count-only",
      description = "get only the number of keys; needs -w fields or -w json")
  boolean countOnly;

  @Option(names = "--print-value-only", description = "print no keys; needs -w simple")
  boolean valuesOnly;

  @Option(
      names = "--stream",
      description = "receive the keys in several messages; for large ranges")
  boolean stream;

  @Override
  public RangeRequest request(Console console) throws Failure {
    if (arguments.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "get command needs one argument as key and an optional argument as range_end");
    }
    KeyRange range = Operation.range(arguments, prefix, fromKey);
    if (keysOnly && countOnly) {
      throw Exit.BAD_ARGUMENTS.because(
          "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
    }
    return new RangeRequest()
        .key(range.key())
        .rangeEnd(range.end())
        .serializable(isSerializable(consistency))
        .sortOrderNumber(number(order, List.of("", "ASCEND", "DESCEND"), "order"))
        .sortTargetNumber(
            number(sortBy, List.of("KEY", "VERSION", "CREATE", "MODIFY", "VALUE"), "target"))
        .limit(limit)
        .revision(revision)
        .minModRevision(minModified)
        .maxModRevision(maxModified)
        .minCreateRevision(minCreated)
        .maxCreateRevision(maxCreated)
        .keysOnly(keysOnly)
        .countOnly(countOnly);
  }

  private static long number(String given, List<String> names, String what) throws Failure {
    int number = given.isEmpty() ? 0 : names.indexOf(given.toUpperCase(Locale.ROOT));
    if (number < 0) {
      throw Exit.BAD_FEATURE.because("bad sort " + what + " " + given);
    }
    return number;
  }

  @Override
  public void run() throws Failure {
    RangeRequest request = request(console());
    Printer.Format format = printer().format();
    if (countOnly && format != Printer.Format.FIELDS && format != Printer.Format.JSON) {
      throw Exit.BAD_ARGUMENTS.because("--count-only is only for `--write-out=fields`");
    }
    if (valuesOnly && format != Printer.Format.SIMPLE) {
      throw Exit.BAD_ARGUMENTS.because("print-value-only is only for `--write-out=simple`");
    }
    var keys = new KeyPrinter(printer(), valuesOnly);
    if (!stream) {
      keys.print(client().call(KvService.RANGE, request));
    } else if (format == Printer.Format.SIMPLE) {
      client()
          .read(KvService.RANGE_STREAM, request, part -> keys.simple(part.rangeResponseOrEmpty()));
    } else {
      keys.print(mergedStream(request));
    }
  }

  /** Collects the keys for the formats that begin with the header, which arrives last. */
  private RangeResponse mergedStream(RangeRequest request) throws Failure {
    List<RangeResponse> parts = new ArrayList<>();
    client().read(KvService.RANGE_STREAM, request, part -> parts.add(part.rangeResponseOrEmpty()));
    if (parts.isEmpty()) {
      throw Exit.ERROR.because("the server ended the stream without a response; omit --stream");
    }
    List<KeyValue> all = parts.stream().flatMap(part -> part.kvs().stream()).toList();
    return parts.getLast().kvs(all);
  }
}
