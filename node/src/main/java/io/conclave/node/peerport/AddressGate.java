package io.conclave.node.peerport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import javax.net.ssl.SSLSession;

/**
 * Holds back what a peer sends after its TLS handshake until the {@link AddressCheck} has admitted
 * it. The gate follows the TLS handler in the pipeline, and removes itself when it opens.
 */
final class AddressGate extends ChannelInboundHandlerAdapter {
  private final AddressCheck check;
  private final PeerConnection connection;

  /** The decrypted bytes and the {@link Event}s, in the order of their arrival. */
  private final Queue<Object> held = new ArrayDeque<>();

  private record Event(Object content) {}

  AddressGate(AddressCheck check, PeerConnection connection) {
    this.check = check;
    this.connection = connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    held.add(bytes);
  }

  /** Suppresses the event while input is held, because later handlers would request more. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (held.isEmpty()) {
      context.fireChannelReadComplete();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
      held.add(new Event(event));
      context.channel().config().setAutoRead(false);
      SSLSession session = context.pipeline().get(SslHandler.class).engine().getSession();
      var _ =
          check
              .refusal(session, connection.address())
              .thenAcceptAsync(refusal -> decide(context, refusal), context.executor());
    } else if (held.isEmpty()) {
      context.fireUserEventTriggered(event);
    } else {
      held.add(new Event(event));
    }
  }

  private void decide(ChannelHandlerContext context, Optional<String> refusal) {
    if (refusal.isPresent()) {
      connection.failed(PeerPort.ResetReason.TLS, refusal.get());
      connection.reset();
    } else if (context.channel().isOpen() && !context.isRemoved()) {
      context.channel().config().setAutoRead(true);
      while (!held.isEmpty()) {
        switch (held.remove()) {
          case Event(Object content) -> context.fireUserEventTriggered(content);
          case Object bytes -> context.fireChannelRead(bytes);
        }
      }
      context.fireChannelReadComplete();
      context.pipeline().remove(this);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    while (!held.isEmpty()) {
      ReferenceCountUtil.release(held.remove());
    }
  }
}
