package dev.mesh.events;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.time.Instant;

/**
 * A protocol violation: something that a correct peer would not have done.
 *
 * @param accused the id of a peer, or its name in the trust list
 * @param proof depending on the kind: the two signed votes, the beginning of the forged message, or
 *     the beginning of the wrong result
 */
public record Offence(Kind kind, PeerId accused, String detail, Bytes proof) {
  /** The maximum size of a proof, because gossip carries only small values. */
  private static final int MAX_PROOF_BYTES = 1024;

  public Offence {
    proof = Bytes.wrap(proof.slice(0, Math.min(proof.length(), MAX_PROOF_BYTES)).toArray());
  }

  /** The kinds of offences. The order of the constants is part of the binary form. */
  public enum Kind {
    /**
     * A replica has signed two votes that contradict each other. Anybody with the trust list can
     * check that.
     */
    EQUIVOCATION,
    /**
     * A participant has sent an invalid message. Only the receiver knows for sure who has sent it.
     */
    FORGERY,
    /** A peer's result of a task differs from the one on which other peers agree. */
    DISSENT
  }

  /**
   * An offence with its reporter.
   *
   * @param isVerified whether this peer has seen the offence or checked its proof; if false, this
   *     peer relies on the reporter
   */
  public record Sighting(Offence offence, PeerId reporter, Instant time, boolean isVerified) {}
}
