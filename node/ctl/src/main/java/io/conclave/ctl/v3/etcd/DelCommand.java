package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code del}. */
@Command(name = "del", description = "delete a key or a range of keys")
public final class DelCommand extends V3Command implements Operation<DeleteRangeRequest> {
  @Parameters(
      paramLabel = "KEY [RANGE_END]",
      hideParamSyntax = true,
      description = "the range does not include its end")
  List<Bytes> arguments = new ArrayList<>();

  @Option(names = "--prefix", description = "delete all keys that begin with KEY")
  boolean prefix;

  @Option(names = "--from-key", description = "delete KEY and all keys after it")
  boolean fromKey;

  @Option(names = "--prev-kv", description = "print the deleted keys and values")
  boolean previous;

  @Option(names = "--range", description = "confirm that RANGE_END is meant; it is not required")
  boolean confirmsRange;

  @Override
  public DeleteRangeRequest request(Console console) throws Failure {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw Exit.BAD_ARGUMENTS.because(
          "del command needs one argument as key and an optional argument as range_end");
    }
    KeyRange range = Operation.range(arguments, prefix, fromKey);
    return new DeleteRangeRequest().key(range.key()).rangeEnd(range.end()).prevKv(previous);
  }

  @Override
  public void run() throws Failure {
    DeleteRangeRequest request = request(console());
    new KeyPrinter(printer()).print(client().call(KvService.DELETE_RANGE, request));
  }
}
