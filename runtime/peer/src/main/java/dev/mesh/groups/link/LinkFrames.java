package dev.mesh.groups.link;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/**
 * Encodes and decodes the frames of a stream. Numbers in parentheses are sizes in bytes. Each frame
 * has its length (4), followed by one of these:
 *
 * <ul>
 *   <li>the first frame: format version (1), mesh id (16), sender, stamp of the sender's data
 *       folder (8), receiver;
 *   <li>one or more Raft messages, each with the group (2) and the incarnation of the sending
 *       replica (8) before it;
 *   <li>a message of a service: {@value #SERVICE} (2), message;
 *   <li>a call for a group, or its reply: {@value #CALL} (2), call;
 *   <li>a probe ({@link LinkProbes}): {@value #PROBE} (2), whether it is the answer (1).
 * </ul>
 */
final class LinkFrames {
  private static final byte VERSION = 3;
  private static final int MESH_ID_BYTES = 16;
  private static final int MAX_HELLO_BYTES = 256;
  private static final int HEADER_BYTES = Short.BYTES + Long.BYTES;

  /**
   * Marks a message of a service; written in place of the group number. No group has this number.
   */
  private static final int SERVICE = 0xFFFF;

  /** Marks a call for a group, or its reply. No group has this number either. */
  private static final int CALL = 0xFFFE;

  /** Marks a probe, or its answer. No group has this number either. */
  private static final int PROBE = 0xFFFD;

  private LinkFrames() {}

  /**
   * The first frame of a stream.
   *
   * @param folderStamp the stamp of the sender's data folder
   */
  record Hello(MeshId mesh, PeerId from, long folderStamp, PeerId to) {}

  static ByteBuf hello(ByteBufAllocator allocator, Hello hello) {
    ByteBuffer out = ByteBuffer.allocate(MAX_HELLO_BYTES);
    out.put(VERSION).put(HexFormat.of().parseHex(hello.mesh().value()));
    putPeer(out, hello.from().value());
    out.putLong(hello.folderStamp());
    putPeer(out, hello.to().value());
    out.flip();
    ByteBuf frame = allocator.buffer(Integer.BYTES + out.remaining());
    return frame.writeInt(out.remaining()).writeBytes(out);
  }

  /**
   * Reads the first frame.
   *
   * @throws IOException if the stream is not for this peer of this mesh
   */
  static Hello readHello(byte[] frame, MeshId mesh, PeerId self) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(frame);
    try {
      byte version = in.get();
      if (version != VERSION) {
        throw new IOException("it has format " + version + "; this peer reads format " + VERSION);
      }
      byte[] id = new byte[MESH_ID_BYTES];
      in.get(id);
      String from = HexFormat.of().formatHex(id);
      if (!from.equals(mesh.value())) {
        throw new IOException("it belongs to mesh " + from + "; this peer belongs to " + mesh);
      }
      PeerId sender = new PeerId(getPeer(in));
      long stamp = in.getLong();
      String to = getPeer(in);
      if (!to.equals(self.value())) {
        throw new IOException("it is for peer " + to + "; this peer is " + self);
      }
      return new Hello(mesh, sender, stamp, self);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new IOException("it does not begin like a stream between replicas", e);
    }
  }

  static ByteBuf messages(ByteBufAllocator allocator, List<LinkMessage> messages) {
    int maxBytes = Integer.BYTES;
    for (LinkMessage it : messages) {
      maxBytes += HEADER_BYTES + RaftCodec.sizeOf(it.message());
    }
    ByteBuf frame = allocator.buffer(maxBytes, maxBytes);
    ByteBuffer out = frame.internalNioBuffer(0, maxBytes);
    int start = out.position();
    out.position(start + Integer.BYTES);
    for (LinkMessage it : messages) {
      out.putShort((short) it.group().value()).putLong(it.incarnation());
      RaftCodec.write(new BinaryWriter(out), it.message());
    }
    int written = out.position() - start;
    out.putInt(start, written - Integer.BYTES);
    return frame.writerIndex(written);
  }

  /** Writes a message of a service, which names no group. */
  static ByteBuf service(ByteBufAllocator allocator, Bytes message) {
    return marked(allocator, SERVICE, message);
  }

  static ByteBuf call(ByteBufAllocator allocator, Bytes call) {
    return marked(allocator, CALL, call);
  }

  static ByteBuf probe(ByteBufAllocator allocator, boolean isAnswer) {
    return marked(allocator, PROBE, Bytes.wrap(new byte[] {(byte) (isAnswer ? 1 : 0)}));
  }

  private static ByteBuf marked(ByteBufAllocator allocator, int mark, Bytes message) {
    int size = Integer.BYTES + Short.BYTES + message.length();
    ByteBuf frame = allocator.buffer(size, size);
    ByteBuffer out = frame.internalNioBuffer(0, size);
    message.copyTo(out.putInt(Short.BYTES + message.length()).putShort((short) mark));
    return frame.writerIndex(size);
  }

  static void read(byte[] frame, PeerId from, LinkTransport.Host host) throws IOException {
    int mark = frame.length > Short.BYTES ? ByteBuffer.wrap(frame).getChar() : 0;
    switch (mark) {
      case SERVICE -> {
        host.onMessage(from, Bytes.wrap(frame, Short.BYTES, frame.length - Short.BYTES));
        return;
      }
      case CALL -> {
        host.onCall(from, Bytes.wrap(frame, Short.BYTES, frame.length - Short.BYTES));
        return;
      }
      case PROBE -> {
        host.onProbe(from, frame[Short.BYTES] != 0);
        return;
      }
      default -> {}
    }
    BinaryReader in = new BinaryReader(Bytes.wrap(frame));
    do {
      GroupId group;
      long incarnation;
      try {
        group = new GroupId((in.u8() << Byte.SIZE) | in.u8());
        incarnation = in.i64();
      } catch (MalformedException e) {
        throw new IOException("a frame of " + frame.length + " bytes ends before its message", e);
      }
      host.onMessage(from, new LinkMessage(group, incarnation, RaftCodec.read(in)));
    } while (in.hasMore());
  }

  /** Writes a peer's id, which has at most 100 ASCII characters. */
  private static void putPeer(ByteBuffer out, String id) {
    byte[] ascii = id.getBytes(StandardCharsets.US_ASCII);
    out.put((byte) ascii.length).put(ascii);
  }

  private static String getPeer(ByteBuffer in) {
    byte[] ascii = new byte[Byte.toUnsignedInt(in.get())];
    in.get(ascii);
    return new String(ascii, StandardCharsets.US_ASCII);
  }
}
