package dev.mesh.http.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.util.List;

/**
 * Netty's decoder of requests, with a pause. While it is paused, the bytes of one read wait
 * undecoded, and further bytes wait in the socket. So neither an unread body nor pipelined requests
 * need a queue. Used only on the connection's event loop.
 */
final class RequestDecoder extends HttpRequestDecoder {
  private static final int MAX_PIECE_BYTES = 64 * 1024;

  private final Channel channel;
  private boolean isPaused;

  /**
   * Whether bytes have arrived during the pause. Until then the socket is still read, so that the
   * server notices a client that leaves.
   */
  private boolean hasBacklog;

  RequestDecoder(Channel channel) {
    super(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(Limits.LINE_BYTES)
            .setMaxHeaderSize(Limits.HEADER_BYTES)
            .setMaxChunkSize(MAX_PIECE_BYTES));
    this.channel = channel;
  }

  void pause() {
    isPaused = true;
  }

  boolean isPaused() {
    return isPaused;
  }

  void resume() {
    isPaused = false;
    if (hasBacklog) {
      channel.eventLoop().execute(this::decodeBacklog); // the caller may be inside decode()
    }
  }

  private void decodeBacklog() {
    ChannelHandlerContext self = channel.pipeline().context(this);
    if (hasBacklog && !isPaused && self != null) {
      hasBacklog = false;
      try {
        channelRead(self, Unpooled.EMPTY_BUFFER);
      } catch (Exception e) {
        self.fireExceptionCaught(e);
      }
      channel.config().setAutoRead(!hasBacklog);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf bytes, List<Object> messages)
      throws Exception {
    if (isPaused) {
      hasBacklog = true;
      channel.config().setAutoRead(false);
    } else {
      super.decode(context, bytes, messages);
    }
  }

  /** Keeps Netty from reading on, as it does after a read that has produced no message. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    if (!hasBacklog) {
      super.channelReadComplete(context);
    }
  }
}
