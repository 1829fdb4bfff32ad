package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code put}. */
@Command(name = "put", description = "set the value of a key")
public final class PutCommand extends V3Command implements Operation<PutRequest> {
  @Parameters(
      paramLabel = "KEY [VALUE]",
      hideParamSyntax = true,
      description =
          "a missing value is read from standard input; put -- before one that begins with a dash")
  List<Bytes> arguments = new ArrayList<>();

  @Option(
      names = "--lease",
      paramLabel = "ID",
      description = "attach the key to this lease (hexadecimal)")
  String lease = "0";

  @Option(names = "--prev-kv", description = "print the previous key and value")
  boolean previous;

  @Option(names = "--ignore-value", description = "keep the current value")
  boolean ignoreValue;

  @Option(names = "--ignore-lease", description = "keep the current lease")
  boolean ignoreLease;

  @Override
  public PutRequest request(Console console) throws Failure {
    if (arguments.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    if (ignoreValue && arguments.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because(
          "put command needs only 1 argument when 'ignore-value' is set");
    }
    Bytes value =
        ignoreValue ? Bytes.EMPTY : arguments.size() > 1 ? arguments.get(1) : console.rest();
    if (value.isEmpty() && !ignoreValue && arguments.size() == 1) {
      throw Exit.BAD_ARGUMENTS.because(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    return new PutRequest()
        .key(arguments.getFirst())
        .value(value)
        .lease(GoNumbers.parse(lease, 16, "bad lease ID (%s), expecting ID in Hex"))
        .prevKv(previous)
        .ignoreValue(ignoreValue)
        .ignoreLease(ignoreLease);
  }

  @Override
  public void run() throws Failure {
    PutRequest request = request(console());
    new KeyPrinter(printer()).print(client().call(KvService.PUT, request));
  }
}
