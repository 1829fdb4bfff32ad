package io.conclave.etcd.format;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.net.grpc.MalformedMessage;

/** Decodes the protobuf messages in etcd's files, where a malformed one means a damaged file. */
public final class StoredMessages {
  private StoredMessages() {}

  /** The method {@code parse} of a generated message. */
  public interface Parser<M> {
    M parse(Bytes encoded) throws MalformedMessage;
  }

  /** Reads a whole message, or throws {@link MalformedData}. */
  public static <M> M decode(Parser<M> parser, Bytes encoded) {
    try {
      return parser.parse(encoded);
    } catch (MalformedMessage malformed) {
      throw new MalformedData("a record can't be decoded (" + malformed.getMessage() + ")");
    }
  }
}
