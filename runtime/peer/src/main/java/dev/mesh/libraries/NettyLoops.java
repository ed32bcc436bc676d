package dev.mesh.libraries;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.util.concurrent.ThreadFactory;

/** Creates event loops in the one way that both Netty 4.1 and 4.2 offer. */
public final class NettyLoops {
  private NettyLoops() {}

  /** Returns a group of {@code count} event loops for NIO channels. */
  @SuppressWarnings("deprecation") // Netty 4.1 lacks the replacement
  public static EventLoopGroup create(int count, ThreadFactory threads) {
    return new NioEventLoopGroup(count, threads);
  }
}
