package io.conclave.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;

/**
 * Finds out whether a client offers {@code http/1.1} with ALPN, which Netty's handler does not
 * reveal. It searches the bytes of the handshake for that name with its length prefix. The offer is
 * in plain text, and all data that a proxy passes on for its own clients is encrypted.
 */
final class Http1Offer extends ChannelInboundHandlerAdapter {
  private static final byte[] NAME = "\bhttp/1.1".getBytes(StandardCharsets.US_ASCII);

  /** The number of bytes of the name that the input so far ends with, until all have matched. */
  private int matched;

  boolean isFound() {
    return matched == NAME.length;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ((ByteBuf) message).forEachByte(this::match);
    context.fireChannelRead(message);
  }

  /** Returns whether the search goes on. The name's first byte does not occur again in it. */
  private boolean match(byte next) {
    if (!isFound()) {
      matched = next == NAME[matched] ? matched + 1 : next == NAME[0] ? 1 : 0;
    }
    return !isFound();
  }
}
