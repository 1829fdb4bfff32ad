package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;
import io.conclave.ctl.v3.command.Syntax;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.Compare.CompareTarget;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code txn}, and the language in which it reads a transaction. */
@Command(
    name = "txn",
    description = {
      "run a transaction from standard input",
      "It has three parts, each ended by an empty line: comparisons such as mod(\"k\") > \"0\","
          + " then the put, get and del requests for success, then those for failure. The targets"
          + " of comparisons are value, version, create, mod and lease."
    })
public final class TxnCommand extends V3Command {
  private static final String STRING = "(" + GoQuoting.QUOTED + "|`[^`]*+`)";
  private static final Pattern COMPARISON =
      Pattern.compile("([^(]*+)\\(\\s*+" + STRING + "\\)\\s++(\\S++)\\s++" + STRING);
  private static final List<String> OPERATORS = List.of("=", ">", "<", "!=");

  @Parameters(hidden = true)
  List<String> arguments = new ArrayList<>();

  @Option(
      names = {"--interactive", "-i"},
      description = "prompt for each part")
  boolean interactive;

  @FunctionalInterface
  private interface LineParser<T> {
    T parse(String line) throws Failure;
  }

  @Override
  public void run() throws Failure {
    requireCount(arguments, 0, "txn command does not accept argument");
    client(); // a password is read before the transaction
    TxnRequest request =
        new TxnRequest()
            .compare(part("compares:", TxnCommand::comparison))
            .success(part("success requests (get, put, del):", this::operation))
            .failure(part("failure requests (get, put, del):", this::operation));
    new KeyPrinter(printer()).print(client().call(KvService.TXN, request));
  }

  private <T> List<T> part(String prompt, LineParser<T> parser) throws Failure {
    if (interactive) {
      printer().line(prompt);
      console().out().flush();
    }
    List<T> part = new ArrayList<>();
    while (true) {
      String line =
          console().nextLine().orElseThrow(() -> Exit.INVALID_INPUT.because("EOF")).strip();
      if (line.isEmpty()) {
        return part;
      }
      try {
        part.add(parser.parse(line));
      } catch (IllegalArgumentException | ParameterException invalid) {
        throw Exit.INVALID_INPUT.because("invalid txn request: " + line);
      }
    }
  }

  private static Compare comparison(String line) throws Failure {
    Matcher parts = COMPARISON.matcher(line);
    if (!parts.lookingAt() || !OPERATORS.contains(parts.group(3))) {
      String expected = "; expected target(\"key\") op \"value\", where op is =, !=, < or >";
      throw Exit.INVALID_INPUT.because(
          "malformed comparison: " + line + (line.contains("(") ? expected : ""));
    }
    CompareTarget target =
        switch (parts.group(1)) {
          case "ver", "version" -> CompareTarget.VERSION;
          case "c", "create" -> CompareTarget.CREATE;
          case "m", "mod" -> CompareTarget.MOD;
          case "val", "value" -> CompareTarget.VALUE;
          case "lease" -> CompareTarget.LEASE;
          default ->
              throw Exit.INVALID_INPUT.because(
                  "malformed comparison: " + line + " (unknown target " + parts.group(1) + ")");
        };
    Compare comparison =
        new Compare()
            .key(string(parts.group(2)))
            .resultNumber(OPERATORS.indexOf(parts.group(3)))
            .target(target);
    Bytes value = string(parts.group(4));
    try {
      return switch (target) {
        case VERSION -> comparison.version(Long.parseLong(value.utf8()));
        case CREATE -> comparison.createRevision(Long.parseLong(value.utf8()));
        case MOD -> comparison.modRevision(Long.parseLong(value.utf8()));
        case LEASE -> comparison.lease(Long.parseLong(value.utf8(), 16));
        default -> comparison.value(value);
      };
    } catch (NumberFormatException invalid) {
      throw Exit.INVALID_INPUT.because("invalid txn compare request: " + line);
    }
  }

  private static Bytes string(String quoted) {
    return quoted.startsWith("`")
        ? Words.bytes(quoted.substring(1, quoted.length() - 1))
        : GoQuoting.unquote(quoted);
  }

  private RequestOp operation(String line) throws Failure {
    List<String> words = GoQuoting.split(line);
    if (words.size() < 2) {
      throw Exit.INVALID_INPUT.because("invalid txn compare request: " + line);
    }
    return switch (words.getFirst()) {
      case "put" -> new RequestOp().requestPut(request(new PutCommand(), words));
      case "get" -> new RequestOp().requestRange(request(new GetCommand(), words));
      case "del" -> new RequestOp().requestDeleteRange(request(new DelCommand(), words));
      default -> throw new IllegalArgumentException(line);
    };
  }

  private <Q extends Message> Q request(Operation<Q> command, List<String> words) throws Failure {
    Syntax.configure(new CommandLine(command))
        .parseArgs(words.stream().skip(1).toArray(String[]::new));
    // The input is the transaction, so a put cannot read its value from there.
    return command.request(console().withoutInput());
  }
}
