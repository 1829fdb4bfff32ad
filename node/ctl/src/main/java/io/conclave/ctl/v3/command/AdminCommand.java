package io.conclave.ctl.v3.command;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.net.grpc.Message;

/** The output that the commands for members, users and roles share. */
public abstract class AdminCommand extends V3Command {
  /** Prints a response whose simple form is {@code lines}, and whose fields are its header. */
  public final void print(Message response, String... lines) throws Failure {
    printer().print(response, () -> printLines(lines));
  }

  /** Prints a response for which etcdctl lacks the format {@code fields}. */
  public final void printWithoutFields(Message response, String... lines) throws Failure {
    if (printer().format() == Printer.Format.FIELDS) {
      throw printer().unsupported();
    }
    print(response, lines);
  }

  /** Prints lines that may contain the bytes of binary names and keys; see {@link Words}. */
  public final void printLines(String... lines) {
    for (String line : lines) {
      console().line(Words.bytes(line));
    }
  }

  /** Prints a result that has a table, and no protobuf form. */
  public final void printReport(Table table, String json, Runnable fields) throws Failure {
    switch (printer().format()) {
      case SIMPLE -> console().out().print(table.simple());
      case TABLE -> console().out().print(table.grid());
      case JSON -> printer().line(json);
      case FIELDS -> fields.run();
      case PROTOBUF -> throw printer().unsupported();
    }
  }
}
