package dev.mesh.groups.link;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The sending end of a stream. It receives nothing but the heartbeats of the other end. */
final class LinkSender extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(LinkSender.class);

  private final Link link;

  LinkSender(Link link) {
    this.link = link;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object heartbeat) {
    ReferenceCountUtil.release(heartbeat);
    link.onHeartbeat();
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // nobody waits until the channel is closed
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("The stream to {} is closed", context.channel().remoteAddress(), cause);
    context.close();
  }
}
