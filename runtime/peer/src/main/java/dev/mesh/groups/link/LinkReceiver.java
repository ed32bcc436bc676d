package dev.mesh.groups.link;

import dev.mesh.protocols.PeerId;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The receiving end of another peer's stream. Splits the stream into messages. Closes the stream if
 * it belongs to another mesh, is unreadable, or comes from a sender that is not admitted. The
 * sender then connects again.
 */
final class LinkReceiver extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(LinkReceiver.class);

  private final LinkTransport.Settings settings;
  private final LinkTransport.Host host;
  private Optional<PeerId> from = Optional.empty();

  /** Whether the stream is being closed, so that the rest of it is ignored. */
  private boolean refused;

  LinkReceiver(LinkTransport.Settings settings, LinkTransport.Host host) {
    this.settings = settings;
    this.host = host;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    if (refused) {
      in.skipBytes(in.readableBytes());
      return;
    }
    while (in.readableBytes() >= Integer.BYTES) {
      int length = in.getInt(in.readerIndex());
      if (length < 0 || length > settings.maxFrameBytes()) {
        throw new IOException(
            "a frame has %d bytes, more than the %d allowed"
                .formatted(length, settings.maxFrameBytes()));
      }
      if (in.readableBytes() < Integer.BYTES + length) {
        return;
      }
      in.skipBytes(Integer.BYTES);
      byte[] frame = new byte[length];
      in.readBytes(frame);
      if (from.isPresent()) {
        LinkFrames.read(frame, from.get(), host);
      } else if (!accepts(LinkFrames.readHello(frame, settings.mesh(), settings.self()))) {
        refuse(context);
        return;
      }
    }
  }

  private boolean accepts(LinkFrames.Hello hello) {
    from = Optional.of(hello.from());
    return host.isAdmitted(hello.from(), hello.folderStamp());
  }

  @SuppressWarnings("FutureReturnValueIgnored") // nobody waits until the channel is closed
  private void refuse(ChannelHandlerContext context) {
    refused = true;
    context.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // Unknown senders must not be able to fill the log.
    LOG.atLevel(from.isPresent() ? Level.WARN : Level.DEBUG)
        .log(
            "The stream from {} at {} is closed: {}",
            from.map(PeerId::value).orElse("an unknown peer"),
            context.channel().remoteAddress(),
            cause.getMessage());
    refuse(context);
  }
}
