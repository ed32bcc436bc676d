package dev.mesh.pbft.link;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.PbftMessage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the frames of one connection. An invalid message ends the connection. Used by the
 * connection's thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // nobody waits for writes or for closing
final class PbftConnection extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(PbftConnection.class);

  /**
   * Reading pauses while at least this many bytes wait for the actors, so that one participant
   * cannot crowd out the others.
   */
  private static final int MAX_WAITING_BYTES = 1 << 20;

  /** Added to the size of each message when the waiting bytes are counted. */
  private static final int OVERHEAD_BYTES = 1024;

  private static final class Arrived {
    final List<PbftMessage> messages = new ArrayList<>();
    long bytes;
  }

  private final PbftTransport transport;
  private final Greeting greeting;
  private final Map<PbftTransport.Receiver, Arrived> arrived = new HashMap<>();
  private final AtomicLong waitingBytes = new AtomicLong();
  private Contacts.Ends ends; // null before the handshake, and after a failure
  private boolean isGreeted;

  PbftConnection(PbftTransport transport, Greeting greeting) {
    this.transport = transport;
    this.greeting = greeting;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
    if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
      ends = transport.tls.endsOf(context.pipeline().get(SslHandler.class).engine());
      greet(context);
      transport.onAuthenticated(ends, context.channel());
    } else if (event instanceof IdleStateEvent idle && idle.state() == IdleState.READER_IDLE) {
      context.close();
    } else if (event instanceof IdleStateEvent && context.channel().isWritable()) {
      greet(context); // as a heartbeat
    }
  }

  private void greet(ChannelHandlerContext context) {
    context.writeAndFlush(
        Unpooled.wrappedBuffer(PbftTransport.frame(greeting.sent(), Bytes.EMPTY)));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf buffer) throws IOException {
    if (ends == null) {
      return;
    }
    Bytes frame = Bytes.wrap(ByteBufUtil.getBytes(buffer));
    if (!isGreeted && !greeting.accepts(frame)) {
      transport.warnOfOtherList(ends.other());
      throw new IOException("the greeting differs");
    }
    isGreeted = true;
    PbftTransport.Receiver receiver = transport.receivers.get(frame.slice(0, Digests.BYTES));
    if (receiver == null) {
      return;
    }
    Bytes body = frame.slice(Digests.BYTES, frame.length() - Digests.BYTES);
    Optional<PbftMessage> message = receiver.verify(ends.other(), ends.otherKey(), body);
    if (message.isPresent()) {
      Arrived next = arrived.computeIfAbsent(receiver, any -> new Arrived());
      next.messages.add(message.get());
      next.bytes += OVERHEAD_BYTES + frame.length();
      waitingBytes.addAndGet(OVERHEAD_BYTES + frame.length());
      adjustReading(context);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    arrived.forEach((receiver, it) ->
        receiver.receive(ends.other(), it.messages, () -> onProcessed(context, it.bytes)));
    arrived.clear();
  }

  /** Called on the receiver's thread. */
  private void onProcessed(ChannelHandlerContext context, long bytes) {
    if (waitingBytes.getAndAdd(-bytes) >= MAX_WAITING_BYTES) {
      context.executor().execute(() -> adjustReading(context));
    }
  }

  private void adjustReading(ChannelHandlerContext context) {
    context.channel().config().setAutoRead(waitingBytes.get() < MAX_WAITING_BYTES);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("Closing the pBFT connection with {}", context.channel().remoteAddress(), cause);
    arrived.clear();
    ends = null;
    context.close();
  }
}
