package io.conclave.net.wire;

import io.conclave.net.wire.Http2ServerConnection.Codec;
import io.conclave.raft.core.Sizes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionDecoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import java.util.function.Function;

/** Configures Netty's parts of an {@link Http2ServerConnection}, which requires a subclass. */
final class Http2Builder
    extends AbstractHttp2ConnectionHandlerBuilder<Http2ServerConnection, Http2Builder> {
  private final Function<Codec, Http2ServerConnection> create;

  private Http2Builder(Http2Limits limits, Function<Codec, Http2ServerConnection> create) {
    this.create = create;
    gracefulShutdownTimeoutMillis(limits.stopGrace().toMillis());
    decoderEnforceMaxRstFramesPerWindow(0, 0); // the connection counts only early ones
    initialSettings(
        Http2Settings.defaultSettings()
            .maxConcurrentStreams(limits.streamsMax())
            .maxHeaderListSize(Sizes.HEAD_MAX));
  }

  /**
   * Netty adds its limits only to an encoder that it has built, and accepts another reader only
   * with a finished encoder. So one builder makes the encoder, and a second one the rest.
   */
  static Http2ServerConnection build(
      Http2Limits limits, Function<Codec, Http2ServerConnection> create) {
    Http2Connection streams = new DefaultHttp2Connection(true);
    // Priorities are ignored, so no tree of them is kept.
    var inTurn = new UniformStreamByteDistributor(streams);
    streams.remote().flowController(new DefaultHttp2RemoteFlowController(streams, inTurn));
    streams
        .local()
        .flowController(
            new DefaultHttp2LocalFlowController(
                streams, DefaultHttp2LocalFlowController.DEFAULT_WINDOW_UPDATE_RATIO, true));
    Function<Codec, Http2ServerConnection> withOwnReader =
        first -> {
          var decoder =
              new DefaultHttp2ConnectionDecoder(streams, first.encoder(), new Reader(streams));
          return new Http2Builder(limits, create).codec(decoder, first.encoder()).build();
        };
    return new Http2Builder(limits, withOwnReader)
        .connection(streams)
        .encoderEnforceMaxRstFramesPerWindow(
            Http2Limits.STREAMS_MAX, Http2ServerConnection.RESETS_SECONDS)
        .build();
  }

  @Override
  protected Http2ServerConnection build(
      Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
    return create.apply(new Codec(decoder, encoder, settings));
  }

  /**
   * Drops the reset of a stream that was never opened. gRPC's C core sends one if a call is
   * canceled before its headers have left, and Netty would close the connection.
   */
  private static final class Reader extends DefaultHttp2FrameReader {
    private final Http2Connection streams;

    Reader(Http2Connection streams) {
      super(new DefaultHttp2HeadersDecoder(true, Sizes.HEAD_MAX));
      this.streams = streams;
    }

    @Override
    public void readFrame(ChannelHandlerContext context, ByteBuf input, Http2FrameListener frames)
        throws Http2Exception {
      super.readFrame(
          context,
          input,
          new Http2FrameListenerDecorator(frames) {
            @Override
            public void onRstStreamRead(ChannelHandlerContext from, int id, long error)
                throws Http2Exception {
              if (streams.streamMayHaveExisted(id)) {
                super.onRstStreamRead(from, id, error);
              }
            }
          });
    }
  }
}
