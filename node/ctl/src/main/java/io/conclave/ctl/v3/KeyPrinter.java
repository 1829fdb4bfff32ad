package io.conclave.ctl.v3;

import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prints the responses that contain keys: those of put, get, del, txn and watch.
 *
 * @param valuesOnly whether the format {@code simple} leaves out the keys
 */
record KeyPrinter(Printer printer, boolean valuesOnly) {
  KeyPrinter(Printer printer) {
    this(printer, false);
  }

  void print(Message response) throws Failure {
    if (printer.format() == Printer.Format.JSON && response.type().name().equals("WatchResponse")) {
      printer.line(watchJson(response));
    } else {
      printer.print(response, () -> simple(response), () -> fields(response));
    }
  }

  static String eventType(Message event) {
    return event.flag("type") ? "DELETE" : "PUT";
  }

  private void simple(Message message) {
    switch (message.type().name()) {
      case "KeyValue" -> {
        if (!valuesOnly) {
          printer.line(message.bytes("key"));
        }
        printer.line(message.bytes("value"));
      }
      case "PutResponse" -> {
        printer.line("OK");
        message.message("prev_kv").ifPresent(this::simple);
      }
      case "RangeResponse" -> message.messages("kvs").forEach(this::simple);
      case "DeleteRangeResponse" -> {
        printer.line(Long.toString(message.number("deleted")));
        message.messages("prev_kvs").forEach(this::simple);
      }
      case "TxnResponse" -> {
        printer.line(message.flag("succeeded") ? "SUCCESS" : "FAILURE");
        results(message)
            .forEach(
                result -> {
                  printer.line("");
                  simple(result);
                });
      }
      default -> {
        for (Message event : message.messages("events")) {
          printer.line(eventType(event));
          event.message("prev_kv").ifPresent(this::simple);
          event.message("kv").ifPresent(this::simple);
        }
      }
    }
  }

  private void fields(Message response) {
    printer.header(response);
    switch (response.type().name()) {
      case "PutResponse" -> response.message("prev_kv").ifPresent(kv -> fields("Prev", kv));
      case "RangeResponse" -> {
        response.messages("kvs").forEach(kv -> fields("", kv));
        printer.field("More", response.flag("more"));
        printer.field("Count", response.number("count"));
      }
      case "DeleteRangeResponse" -> {
        printer.field("Deleted", response.number("deleted"));
        response.messages("prev_kvs").forEach(kv -> fields("Prev", kv));
      }
      case "TxnResponse" -> {
        printer.field("Succeeded", response.flag("succeeded"));
        results(response).forEach(this::fields);
      }
      default -> {
        for (Message event : response.messages("events")) {
          printer.field("Type", eventType(event));
          event.message("prev_kv").ifPresent(kv -> fields("Prev", kv));
          event.message("kv").ifPresent(kv -> fields("", kv));
        }
      }
    }
  }

  private void fields(String prefix, Message kv) {
    printer.quotedField(prefix + "Key", kv.bytes("key"));
    printer.field(prefix + "CreateRevision", kv.number("create_revision"));
    printer.field(prefix + "ModRevision", kv.number("mod_revision"));
    printer.field(prefix + "Version", kv.number("version"));
    printer.quotedField(prefix + "Value", kv.bytes("value"));
    printer.field(prefix + "Lease", kv.number("lease"));
  }

  private static Stream<Message> results(Message transaction) {
    return transaction.messages("responses").stream()
        .flatMap(
            result ->
                result.type().fields().stream()
                    .flatMap(field -> result.message(field.name()).stream()));
  }

  /** etcdctl prints its client's type for a watch response, not the message. */
  private static String watchJson(Message response) {
    return "{\"Header\":%s,\"Events\":[%s],\"CompactRevision\":%d,\"Canceled\":%b,\"Created\":%b}"
        .formatted(
            response.message("header").map(GoJson::of).orElse("{}"),
            response.messages("events").stream().map(GoJson::of).collect(Collectors.joining(",")),
            response.number("compact_revision"),
            response.flag("canceled"),
            response.flag("created"));
  }
}
