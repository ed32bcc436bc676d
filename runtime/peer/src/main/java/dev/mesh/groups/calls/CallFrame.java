package dev.mesh.groups.calls;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.List;

/**
 * A call or a reply as it travels on the streams between replicas. The binary form is: kind (1
 * byte), group (4), caller (8), and the fields of the call or the reply.
 *
 * @param caller a random number of the calling peer's routers. Routers number their calls anew
 *     after a restart, so a reply with another number is dropped
 */
public record CallFrame(GroupId group, long caller, Content content) {
  private static final int PROPOSE = 1;
  private static final int READ = 2;
  private static final int ANSWERS = 3;
  private static final int NOT_LEADER = 4;
  private static final int OVERLOADED = 5;
  private static final int UNKNOWN = 6;
  private static final int USUAL_BYTES = 1024;

  /** What a frame carries. */
  public sealed interface Content {}

  /** The commands of a {@link GroupCall.Propose}. */
  public record Commands(List<GroupCall.Command> commands) implements Content {}

  /** The ids of a {@link GroupCall.Read}. */
  public record Reads(List<Long> ids) implements Content {}

  public record Replied(GroupCall.Reply reply) implements Content {}

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(USUAL_BYTES);
    if (content instanceof Commands it) {
      begin(PROPOSE, out).list(it.commands(), (one, to) -> to.i64(one.id()).bytes(one.bytes()));
    } else if (content instanceof Reads it) {
      writeIds(it.ids(), begin(READ, out));
    } else {
      write(((Replied) content).reply(), out);
    }
    return out.done();
  }

  private void write(GroupCall.Reply reply, BinaryWriter out) {
    switch (reply) {
      case GroupCall.Answers it ->
          begin(ANSWERS, out)
              .list(
                  it.answers(), (one, to) -> to.i64(one.id()).i64(one.index()).bytes(one.bytes()));
      case GroupCall.NotLeader it ->
          writeIds(it.ids(), begin(NOT_LEADER, out)).optionalText(it.leader().map(PeerId::value));
      case GroupCall.Overloaded it -> writeIds(it.ids(), begin(OVERLOADED, out)).text(it.why());
      case GroupCall.Unknown it -> writeIds(it.ids(), begin(UNKNOWN, out));
    }
  }

  private BinaryWriter begin(int kind, BinaryWriter out) {
    return out.u8(kind).i32(group.value()).i64(caller);
  }

  private static BinaryWriter writeIds(List<Long> ids, BinaryWriter out) {
    return out.list(ids, (id, to) -> to.i64(id));
  }

  /**
   * Reads a frame.
   *
   * @throws BinaryReader.MalformedException if the bytes are no frame
   * @throws IllegalArgumentException if they name an impossible group or peer
   */
  public static CallFrame fromBytes(Bytes bytes) {
    return BinaryReader.readWhole(
        bytes,
        in -> {
          int kind = in.u8();
          return new CallFrame(new GroupId(in.i32()), in.i64(), readContent(kind, in));
        });
  }

  private static Content readContent(int kind, BinaryReader in) {
    return switch (kind) {
      case PROPOSE -> new Commands(in.list(one -> new GroupCall.Command(one.i64(), one.bytes())));
      case READ -> new Reads(readIds(in));
      case ANSWERS ->
          new Replied(
              new GroupCall.Answers(
                  in.list(one -> new GroupCall.Answer(one.i64(), one.i64(), one.bytes()))));
      case NOT_LEADER ->
          new Replied(new GroupCall.NotLeader(readIds(in), in.optionalText().map(PeerId::new)));
      case OVERLOADED -> new Replied(new GroupCall.Overloaded(readIds(in), in.text()));
      case UNKNOWN -> new Replied(new GroupCall.Unknown(readIds(in)));
      default -> throw new BinaryReader.MalformedException("a call has the unknown kind " + kind);
    };
  }

  private static List<Long> readIds(BinaryReader in) {
    return in.list(BinaryReader::i64);
  }
}
