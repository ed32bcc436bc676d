package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/** The answer to a proposal, a vote, or a question about a decision. */
public sealed interface DecisionAnswer {
  /** The decision after the call. */
  record Found(Decision decision) implements DecisionAnswer {}

  /** The call has changed nothing. */
  record Refused(Reason reason, String message) implements DecisionAnswer {}

  /** The reasons for a refusal. The order of the constants is part of the binary form. */
  enum Reason {
    NOT_FOUND,
    NOT_A_VOTER,
    /**
     * Another motion has this id, the voter has already voted differently, or the deadline has
     * passed.
     */
    CONFLICT,
    TOO_LARGE,
    /** Too many decisions are open. */
    TOO_MUCH
  }

  static DecisionAnswer notFound(String id) {
    return new Refused(
        Reason.NOT_FOUND, "there is no decision '%.100s', or it is no longer kept".formatted(id));
  }

  default Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(256);
    if (this instanceof Found it) {
      it.decision.writeTo(out.flag(true));
    } else if (this instanceof Refused it) {
      out.flag(false).constant(it.reason).text(it.message);
    }
    return out.done();
  }

  static DecisionAnswer fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return in.flag()
        ? new Found(Decision.readFrom(in))
        : new Refused(in.constant(Reason.values()), in.text());
  }
}
