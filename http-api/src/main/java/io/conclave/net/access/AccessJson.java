package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.netty.util.NetUtil;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;

/** Formats the lines of the access log. Not thread-safe. */
final class AccessJson {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final JsonBytes json = new JsonBytes(16 << 10);
  private long second = -1;
  private Bytes secondText = Bytes.EMPTY;

  void write(AccessLine line) {
    begin(line.timeMillis);
    field("user", Bytes.utf8(line.user));
    json.raw(",\"address\":\"").raw(NetUtil.toAddressString(line.address)).raw('"');
    field("call", line.call);
    json.raw(",\"keys\":[");
    for (int i = 0; i < line.keys.size(); i++) {
      write(i == 0 ? "{" : ",{", line.keys.get(i));
    }
    json.raw(']');
    if (line.omittedKeys > 0) {
      json.raw(",\"omitted_keys\":").number(line.omittedKeys);
    }
    line.arguments.forEach(argument -> field(argument.field(), argument.text()));
    line.roles.forEach(this::write);
    line.deleted.ifPresent(count -> json.raw(",\"deleted\":").number(count));
    line.succeeded.ifPresent(held -> json.raw(",\"succeeded\":").raw(held.toString()));
    json.raw(
        switch (line.result) {
          case OK -> ",\"result\":\"ok";
          case REFUSED -> ",\"result\":\"refused";
          case FAILED -> ",\"result\":\"failed";
        });
    json.raw("\",\"status\":\"").raw(line.status).raw('"');
    if (!line.error.isEmpty()) {
      field("error", Bytes.utf8(line.error));
    }
    json.raw(",\"revision\":").number(line.revision).raw("}\n");
  }

  private void write(String opening, AccessLine.Keys keys) {
    json.raw(opening).raw("\"op\":\"").raw(keys.operation()).raw('"');
    field("key", keys.range().key());
    if (!keys.range().isOneKey()) {
      field("range_end", keys.range().end());
    }
    if (!keys.branch().isEmpty()) {
      json.raw(",\"branch\":\"").raw(keys.branch()).raw('"');
    }
    if (!keys.change().isEmpty()) {
      json.raw(",\"change\":\"").raw(keys.change()).raw('"');
    }
    json.raw('}');
  }

  private void write(AccessLine.Roles roles) {
    json.raw(",\"").raw(roles.field()).raw("\":[");
    for (int i = 0; i < roles.names().size(); i++) {
      json.raw(i == 0 ? "\"" : ",\"");
      roles.names().get(i).utf8().codePoints().forEach(this::write);
      json.raw('"');
    }
    json.raw(']');
  }

  /** Writes the line that stands in the place of lost ones. */
  void writeLoss(long timeMillis, long lines) {
    begin(timeMillis);
    json.raw(",\"lost\":").number(lines).raw("}\n");
  }

  private void begin(long timeMillis) {
    if (timeMillis / 1000 != second) {
      second = timeMillis / 1000;
      secondText = Bytes.utf8("{\"time\":\"" + TIME.format(Instant.ofEpochSecond(second)));
    }
    json.raw(secondText).padded(timeMillis % 1000, 3).raw("Z\"");
  }

  /** Bytes that are not UTF-8 also get a second field, which has them exactly. */
  private void field(String name, Bytes text) {
    json.raw(',').raw('"').raw(name).raw('"').raw(':').raw('"');
    if (isPrintableAscii(text)) {
      json.escaped(text).raw('"');
      return;
    }
    String decoded = text.utf8();
    decoded.codePoints().forEach(this::write);
    json.raw('"');
    if (!Bytes.utf8(decoded).equals(text)) {
      String exact = Base64.getEncoder().encodeToString(text.toArray());
      json.raw(",\"").raw(name).raw("_base64\":\"").raw(exact).raw('"');
    }
  }

  /** JSON allows some characters that end a line for other readers, or control a terminal. */
  private void write(int codePoint) {
    String text = Character.toString(codePoint);
    if (Character.isISOControl(codePoint) || Character.getType(codePoint) == Character.FORMAT) {
      text.chars().forEach(unit -> json.raw("\\u").raw(HexFormat.of().toHexDigits((char) unit)));
    } else {
      json.escaped(Bytes.utf8(text));
    }
  }

  private static boolean isPrintableAscii(Bytes text) {
    for (byte each : text.unsafeArray()) {
      if (each < ' ' || each > '~') {
        return false;
      }
    }
    return true;
  }

  int length() {
    return json.length();
  }

  /** Returns the lines that were written since the last call. */
  Bytes drain() {
    return json.drain();
  }
}
