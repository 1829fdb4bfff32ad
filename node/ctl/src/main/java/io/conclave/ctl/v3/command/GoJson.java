package io.conclave.ctl.v3.command;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageType.Field;
import java.util.Base64;
import java.util.List;
import java.util.Set;

/**
 * Writes messages as etcdctl's {@code -w json} does. Unlike in the gateway's JSON, integers and
 * enums are numbers. Empty fields are left out.
 */
public final class GoJson {
  private static final Set<String> ID_FIELDS = Set.of("cluster_id", "member_id", "ID");

  private final boolean isEtcd37;
  private final boolean hasHexIds;

  private GoJson(boolean isEtcd37, boolean hasHexIds) {
    this.isEtcd37 = isEtcd37;
    this.hasHexIds = hasHexIds;
  }

  public static String of(Message message) {
    return of(message, false, false);
  }

  /** Returns the JSON, in which the results of a transaction are named as in etcdctl 3.7 or 3.4. */
  static String of(Message message, boolean isEtcd37, boolean hasHexIds) {
    var json = new StringBuilder();
    new GoJson(isEtcd37, hasHexIds).write(json, message);
    return json.toString();
  }

  /** Returns a JSON string, with the characters escaped that Go escapes. */
  public static String string(String text) {
    var json = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      switch (c) {
        case '"', '\\' -> json.append('\\').append(c);
        case '\n' -> json.append("\\n");
        case '\r' -> json.append("\\r");
        case '\t' -> json.append("\\t");
        default -> {
          boolean escaped = c < ' ' || "<>&\u2028\u2029".indexOf(c) >= 0;
          json.append(escaped ? "\\u%04x".formatted((int) c) : c);
        }
      }
    }
    return json.append('"').toString();
  }

  private void write(StringBuilder json, Message message) {
    int start = json.append('{').length();
    for (Field field : message.type().fields()) {
      Object value = message.valueOrNull(field);
      if (value == null
          || value.equals(0L)
          || value.equals(Bytes.EMPTY)
          || value.equals(List.of())) {
        continue;
      }
      json.append(json.length() > start ? "," : "");
      // The only oneof in a response is that of ResponseOp, which Go wraps in a field.
      json.append(field.inOneof() ? "\"Response\":{\"" : "\"")
          .append(field.inOneof() && !isEtcd37 ? oneofName(field) : field.name())
          .append("\":");
      write(json, field, value);
      json.append(field.inOneof() ? "}" : "");
    }
    json.append('}');
  }

  /** Returns {@code ResponsePut} for the field whose type is {@code PutResponse}. */
  private static String oneofName(Field field) {
    return "Response" + field.type().replace("Response", "");
  }

  private void write(StringBuilder json, Field field, Object value) {
    if (value instanceof List<?> list) {
      int start = json.append('[').length();
      list.forEach(each -> write(json.append(json.length() > start ? "," : ""), field, each));
      json.append(']');
      return;
    }
    switch (field.kind()) {
      case MESSAGE -> write(json, (Message) value);
      case BYTES ->
          json.append('"')
              .append(Base64.getEncoder().encodeToString(((Bytes) value).unsafeArray()))
              .append('"');
      case STRING -> json.append(string(((Bytes) value).utf8()));
      case BOOL -> json.append(!value.equals(0L));
      case UINT64, UINT32 ->
          json.append(
              hasHexIds && ID_FIELDS.contains(field.name())
                  ? string(Long.toHexString((Long) value))
                  : Long.toUnsignedString((Long) value));
      case INT64, ENUM -> json.append(value);
    }
  }
}
