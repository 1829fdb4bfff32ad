package io.conclave.ctl.v3;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.net.grpc.Message;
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
final class TxnCommand extends V3Command {
  private static final String STRING = "(" + GoQuoting.QUOTED + "|`[^`]*+`)";
  private static final Pattern COMPARISON =
      Pattern.compile("([^(]*+)\\(\\s*+" + STRING + "\\)\\s++(\\S++)\\s++" + STRING);
  private static final List<String> OPERATORS = List.of("=", ">", "<", "!=");

  /** The fields of a comparison, in the order of the enum {@code CompareTarget}. */
  private static final List<String> TARGETS =
      List.of("version", "create_revision", "mod_revision", "value", "lease");

  @Parameters(hidden = true)
  List<String> arguments = new ArrayList<>();

  @Option(
      names = {"--interactive", "-i"},
      description = "prompt for each part")
  boolean interactive;

  @FunctionalInterface
  private interface LineParser {
    Message parse(String line) throws Failure;
  }

  @Override
  void run() throws Failure {
    if (!arguments.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because("txn command does not accept argument");
    }
    client(); // a password is read before the transaction
    Message request =
        Message.of("TxnRequest")
            .setAll("compare", part("compares:", TxnCommand::comparison))
            .setAll("success", part("success requests (get, put, del):", this::operation))
            .setAll("failure", part("failure requests (get, put, del):", this::operation));
    new KeyPrinter(printer()).print(client().call("KV/Txn", request));
  }

  private List<Message> part(String prompt, LineParser parser) throws Failure {
    if (interactive) {
      printer().line(prompt);
      console().out().flush();
    }
    List<Message> part = new ArrayList<>();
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

  private static Message comparison(String line) throws Failure {
    Matcher parts = COMPARISON.matcher(line);
    if (!parts.lookingAt() || !OPERATORS.contains(parts.group(3))) {
      String expected = "; expected target(\"key\") op \"value\", where op is =, !=, < or >";
      throw Exit.INVALID_INPUT.because(
          "malformed comparison: " + line + (line.contains("(") ? expected : ""));
    }
    String field =
        switch (parts.group(1)) {
          case "ver", "version" -> "version";
          case "c", "create" -> "create_revision";
          case "m", "mod" -> "mod_revision";
          case "val", "value" -> "value";
          case "lease" -> "lease";
          default ->
              throw Exit.INVALID_INPUT.because(
                  "malformed comparison: " + line + " (unknown target " + parts.group(1) + ")");
        };
    Message comparison =
        Message.of("Compare")
            .set("key", string(parts.group(2)))
            .set("result", OPERATORS.indexOf(parts.group(3)))
            .set("target", TARGETS.indexOf(field));
    Bytes value = string(parts.group(4));
    try {
      return field.equals("value")
          ? comparison.set(field, value)
          : comparison.set(field, Long.parseLong(value.utf8(), field.equals("lease") ? 16 : 10));
    } catch (NumberFormatException invalid) {
      throw Exit.INVALID_INPUT.because("invalid txn compare request: " + line);
    }
  }

  private static Bytes string(String quoted) {
    return quoted.startsWith("`")
        ? Words.bytes(quoted.substring(1, quoted.length() - 1))
        : GoQuoting.unquote(quoted);
  }

  private Message operation(String line) throws Failure {
    List<String> words = GoQuoting.split(line);
    if (words.size() < 2) {
      throw Exit.INVALID_INPUT.because("invalid txn compare request: " + line);
    }
    return switch (words.getFirst()) {
      case "put" -> operation("request_put", new PutCommand(), words);
      case "get" -> operation("request_range", new GetCommand(), words);
      case "del" -> operation("request_delete_range", new DelCommand(), words);
      default -> throw new IllegalArgumentException(line);
    };
  }

  private Message operation(String field, Operation command, List<String> words) throws Failure {
    Syntax.configure(new CommandLine(command))
        .parseArgs(words.stream().skip(1).toArray(String[]::new));
    // The input is the transaction, so a put cannot read its value from there.
    return Message.of("RequestOp").set(field, command.request(console().withoutInput()));
  }
}
