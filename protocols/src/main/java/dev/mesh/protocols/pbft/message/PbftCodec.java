package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.function.Function;

/** The binary form of messages, and the common prefix of all signed content. */
public final class PbftCodec {
  private record Kind<M extends PbftMessage>(Class<M> type, Function<BinaryReader, M> reader) {}

  /** A message begins with the position of its kind in this list. */
  private static final List<Kind<?>> KINDS =
      List.of(
          new Kind<>(Request.class, Request::readFrom),
          new Kind<>(Reply.class, Reply::readFrom),
          new Kind<>(SignedVote.class, SignedVote::readFrom),
          new Kind<>(PrePrepare.class, PrePrepare::readFrom),
          new Kind<>(CertifiedBatch.class, CertifiedBatch::readFrom),
          new Kind<>(Certificate.class, Certificate::readFrom),
          new Kind<>(ViewChange.class, ViewChange::readFrom),
          new Kind<>(NewView.class, NewView::readFrom),
          new Kind<>(StatusReport.class, StatusReport::readFrom),
          new Kind<>(RecoveryAnswer.class, RecoveryAnswer::readFrom),
          new Kind<>(Fetch.class, Fetch::readFrom),
          new Kind<>(Chunk.class, Chunk::readFrom),
          new Kind<>(Equivocation.class, Equivocation::readFrom),
          new Kind<>(Notice.class, Notice::readFrom));

  private static final List<?> TYPES = KINDS.stream().map(Kind::type).toList();
  private static final Bytes PROTOCOL = Bytes.utf8("mesh-pbft-1");

  private PbftCodec() {}

  public static Bytes encode(PbftMessage message) {
    BinaryWriter out = new BinaryWriter(512).u8(TYPES.indexOf(message.getClass()));
    message.writeTo(out);
    return out.done();
  }

  /**
   * Reads a message.
   *
   * @throws InvalidMessageException if the bytes are not a message
   */
  public static PbftMessage decode(Bytes bytes) {
    try {
      BinaryReader in = new BinaryReader(bytes);
      int kind = in.u8();
      if (kind >= KINDS.size()) {
        throw new InvalidMessageException("a message has the unknown kind " + kind);
      }
      PbftMessage message = KINDS.get(kind).reader().apply(in);
      in.end();
      return message;
    } catch (BinaryReader.MalformedException | IllegalArgumentException e) {
      throw new InvalidMessageException("a message is malformed");
    }
  }

  /**
   * Begins signed content with protocol, group and kind, so that the signature is not valid in any
   * other context.
   */
  static BinaryWriter beginSigned(Bytes groupId, Class<? extends PbftMessage> type) {
    return new BinaryWriter(128).bytes(PROTOCOL).bytes(groupId).u8(TYPES.indexOf(type));
  }
}
