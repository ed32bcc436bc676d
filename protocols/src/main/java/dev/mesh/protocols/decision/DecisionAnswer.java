package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;

/** The answer to a proposal, a vote, or a question about a decision. */
public sealed interface DecisionAnswer {
  /** The decision after the call. */
  record Found(Decision decision) implements DecisionAnswer {}

  /**
   * The call has changed nothing.
   *
   * @param values the names and numbers that the wording of the code needs
   */
  record Refused(DecisionRefusal code, List<String> values) implements DecisionAnswer {
    public Reason reason() {
      return code.reason();
    }

    /** Returns the refusal in words. */
    public String message() {
      return code.message(values);
    }
  }

  /** The kinds of refusals that callers tell apart. */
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
    return DecisionRefusal.NO_SUCH_DECISION.with(id.substring(0, Math.min(id.length(), 100)));
  }

  /**
   * Returns whether the call was refused for a reason that may pass, so that a copy of the call
   * could succeed. After any other answer, a copy changes nothing.
   */
  default boolean isPassingRefusal() {
    return this instanceof Refused it
        && (it.reason() == Reason.NOT_FOUND || it.reason() == Reason.TOO_MUCH);
  }

  default Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(256);
    if (this instanceof Found it) {
      it.decision.writeTo(out.flag(true));
    } else if (this instanceof Refused it) {
      out.flag(false).constant(it.code).texts(it.values);
    } else {
      throw new IllegalStateException("no form for " + this);
    }
    return out.done();
  }

  static DecisionAnswer fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return in.flag()
        ? new Found(Decision.readFrom(in))
        : new Refused(in.constant(DecisionRefusal.values()), in.texts());
  }
}
