package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/** A change of the {@link DecisionTable}. Every command can be repeated safely. */
public sealed interface DecisionCommand {
  int PROPOSE = 1;
  int VOTE = 2;
  int EXPIRE = 3;
  int DELIVERED = 4;

  /** Returns the id of the decision. */
  String id();

  record Propose(Motion motion) implements DecisionCommand {
    @Override
    public String id() {
      return motion.id();
    }
  }

  /** A vote, with the time at which a peer received it. */
  record Vote(String id, String voter, boolean approves, long atMillis)
      implements DecisionCommand {}

  /**
   * Ends an open decision whose deadline has passed by the leader's clock, or withdraws that of a
   * task.
   */
  record Expire(String id, long nowMillis) implements DecisionCommand {}

  /** Records that a decision was passed to its handler or its task. */
  record Delivered(String id, String note) implements DecisionCommand {}

  default Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(256);
    switch (this) {
      case Propose it -> it.motion.writeTo(out.u8(PROPOSE));
      case Vote it -> out.u8(VOTE).text(it.id).text(it.voter).flag(it.approves).i64(it.atMillis);
      case Expire it -> out.u8(EXPIRE).text(it.id).i64(it.nowMillis);
      case Delivered it -> out.u8(DELIVERED).text(it.id).text(it.note);
    }
    return out.done();
  }

  /**
   * Reads a command.
   *
   * @throws BinaryReader.MalformedException if this build cannot read the command in full
   */
  static DecisionCommand fromBytes(Bytes bytes) {
    return BinaryReader.readWhole(bytes, DecisionCommand::readFrom);
  }

  private static DecisionCommand readFrom(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case PROPOSE -> new Propose(Motion.readFrom(in));
      case VOTE -> new Vote(in.text(), in.text(), in.flag(), in.i64());
      case EXPIRE -> new Expire(in.text(), in.i64());
      case DELIVERED -> new Delivered(in.text(), in.text());
      default ->
          throw new BinaryReader.MalformedException(
              "a decision command has the unknown kind " + kind);
    };
  }
}
