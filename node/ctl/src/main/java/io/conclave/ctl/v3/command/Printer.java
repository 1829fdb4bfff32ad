package io.conclave.ctl.v3.command;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.ResponseHeader;
import java.io.PrintStream;
import java.util.HexFormat;
import java.util.Locale;

/**
 * Prints responses in the format of {@code --write-out}.
 *
 * @param hex whether {@code --hex} is set
 * @param isEtcd37 whether JSON has the names of etcdctl 3.7
 */
public record Printer(PrintStream out, Format format, boolean hex, boolean isEtcd37) {
  /** The values of {@code --write-out}. */
  public enum Format {
    SIMPLE,
    JSON,
    TABLE,
    FIELDS,
    PROTOBUF
  }

  /** Returns the printer for a value of {@code --write-out}. */
  public static Printer of(Console console, String format, boolean hex) throws Failure {
    for (Format known : Format.values()) {
      if (known.name().toLowerCase(Locale.ROOT).equals(format)) {
        return new Printer(console.out(), known, hex, console.isEtcd37());
      }
    }
    throw Exit.BAD_FEATURE.because("unsupported output format");
  }

  /** Prints a response. JSON and protobuf are the same for all commands; a table is refused. */
  public void print(Message response, Runnable simple, Runnable fields) throws Failure {
    switch (format) {
      case SIMPLE -> simple.run();
      case FIELDS -> fields.run();
      case JSON -> line(json(response));
      case PROTOBUF -> out.writeBytes(Protobuf.encode(response).unsafeArray());
      case TABLE -> throw unsupported();
    }
  }

  /** Prints a response whose only fields are those of its header. */
  public void print(Message response, Runnable simple) throws Failure {
    print(response, simple, () -> header(response));
  }

  /** Returns the JSON of a response. As in etcdctl, {@code --hex} applies only to members. */
  public String json(Message response) {
    return GoJson.of(response, isEtcd37, hex && response.type().name().startsWith("Member"));
  }

  /** Returns the failure for a format that the command does not have. */
  public Failure unsupported() {
    return Exit.BAD_FEATURE.because(
        format.name().toLowerCase(Locale.ROOT) + " not supported as output format");
  }

  public void line(String text) {
    out.print(text);
    out.write('\n');
  }

  /** Prints a key or a value on a line: as it is, or with {@code --hex} as {@code \x6b\x31}. */
  public void line(Bytes bytes) {
    if (hex) {
      out.print(HexFormat.of().withPrefix("\\x").formatHex(bytes.unsafeArray()));
    } else {
      out.writeBytes(bytes.unsafeArray());
    }
    out.write('\n');
  }

  /** Prints a line of the format {@code fields} with the value as it is. */
  public void field(String name, Object value) {
    line("\"" + name + "\" : " + value);
  }

  /** Prints a line of the format {@code fields} with the value in quotes. */
  public void quotedField(String name, Bytes value) {
    field(name, GoQuoting.quote(value));
  }

  /** Prints the ID of a member or a cluster in the format {@code fields}. */
  public void idField(String name, long id) {
    field(name, Long.toUnsignedString(id, hex ? 16 : 10));
  }

  /** Prints the ID of a lease in the format {@code fields}. */
  public void leaseField(String name, long id) {
    field(name, hex ? leaseId(id) : Long.toString(id));
  }

  /** Returns the ID of a lease as the commands read it. */
  public static String leaseId(long id) {
    return id < 0 ? "-%015x".formatted(-id) : HexFormat.of().toHexDigits(id);
  }

  /** Prints the header of a response in the format {@code fields}. */
  public void header(Message response) {
    ResponseHeader header = headerOf(response);
    idField("ClusterID", header.clusterId());
    idField("MemberID", header.memberId());
    field("Revision", header.revision());
    field("RaftTerm", Long.toUnsignedString(header.raftTerm()));
  }

  /** Returns the header of a response of any type, or an empty one. */
  public static ResponseHeader headerOf(Message response) {
    for (var field : response.type().fields()) {
      if (response.valueOrNull(field) instanceof ResponseHeader header) {
        return header;
      }
    }
    return new ResponseHeader();
  }
}
