package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.GoJson;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutResponse;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.net.grpc.WatchResponse;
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
    if (printer.format() == Printer.Format.JSON && response instanceof WatchResponse watch) {
      printer.line(watchJson(watch));
    } else {
      printer.print(response, () -> simple(response), () -> fields(response));
    }
  }

  static String eventType(Event event) {
    return event.eventType() == Event.EventType.PUT ? "PUT" : "DELETE";
  }

  /** Has no pattern switch, because linking one would slow down a brief command (ADR 5). */
  @SuppressWarnings("IfChainToSwitch") // Linking a switch would take milliseconds (ADR 5).
  void simple(Message message) {
    if (message instanceof KeyValue kv) {
      if (!valuesOnly) {
        printer.line(kv.key());
      }
      printer.line(kv.value());
    } else if (message instanceof PutResponse put) {
      printer.line("OK");
      put.prevKv().ifPresent(this::simple);
    } else if (message instanceof RangeResponse range) {
      range.kvs().forEach(this::simple);
    } else if (message instanceof DeleteRangeResponse delete) {
      printer.line(Long.toString(delete.deleted()));
      delete.prevKvs().forEach(this::simple);
    } else if (message instanceof TxnResponse txn) {
      printer.line(txn.succeeded() ? "SUCCESS" : "FAILURE");
      for (Message result : results(txn).toList()) {
        printer.line("");
        simple(result);
      }
    } else if (message instanceof WatchResponse watch) {
      for (Event event : watch.events()) {
        printer.line(eventType(event));
        event.prevKv().ifPresent(this::simple);
        event.kv().ifPresent(this::simple);
      }
    } else {
      throw new IllegalArgumentException("not a response about keys");
    }
  }

  private void fields(Message response) {
    printer.header(response);
    switch (response) {
      case PutResponse put -> put.prevKv().ifPresent(kv -> fields("Prev", kv));
      case RangeResponse range -> {
        range.kvs().forEach(kv -> fields("", kv));
        printer.field("More", range.more());
        printer.field("Count", range.count());
      }
      case DeleteRangeResponse delete -> {
        printer.field("Deleted", delete.deleted());
        delete.prevKvs().forEach(kv -> fields("Prev", kv));
      }
      case TxnResponse txn -> {
        printer.field("Succeeded", txn.succeeded());
        results(txn).forEach(this::fields);
      }
      case WatchResponse watch -> {
        for (Event event : watch.events()) {
          printer.field("Type", eventType(event));
          event.prevKv().ifPresent(kv -> fields("Prev", kv));
          event.kv().ifPresent(kv -> fields("", kv));
        }
      }
      default -> throw new IllegalArgumentException("not a response about keys");
    }
  }

  private void fields(String prefix, KeyValue kv) {
    printer.quotedField(prefix + "Key", kv.key());
    printer.field(prefix + "CreateRevision", kv.createRevision());
    printer.field(prefix + "ModRevision", kv.modRevision());
    printer.field(prefix + "Version", kv.version());
    printer.quotedField(prefix + "Value", kv.value());
    printer.leaseField(prefix + "Lease", kv.lease());
  }

  private static Stream<Message> results(TxnResponse transaction) {
    return transaction.responses().stream().flatMap(result -> result.response().stream());
  }

  /** etcdctl prints its client's type for a watch response, not the message. */
  private static String watchJson(WatchResponse response) {
    return "{\"Header\":%s,\"Events\":[%s],\"CompactRevision\":%d,\"Canceled\":%b,\"Created\":%b}"
        .formatted(
            response.header().map(GoJson::of).orElse("{}"),
            response.events().stream().map(GoJson::of).collect(Collectors.joining(",")),
            response.compactRevision(),
            response.canceled(),
            response.created());
  }
}
