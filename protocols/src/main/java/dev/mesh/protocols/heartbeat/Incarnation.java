package dev.mesh.protocols.heartbeat;

import java.util.Comparator;

/**
 * The incarnation number of SWIM (Das et al. 2002, §4.2), in two parts. The parts distinguish a
 * restart, in which a peer loses its tasks, from a refuted accusation, in which the peer keeps
 * them.
 *
 * @param life grows with each start of the peer
 * @param refutation grows within a life when the peer refutes an accusation; only the peer itself
 *     raises it
 */
public record Incarnation(long life, long refutation) implements Comparable<Incarnation> {
  private static final Comparator<Incarnation> ORDER =
      Comparator.comparingLong(Incarnation::life).thenComparingLong(Incarnation::refutation);

  /** Returns the incarnation with which a peer begins a life. */
  public static Incarnation first(long life) {
    return new Incarnation(life, 0);
  }

  /** Returns the next incarnation, which refutes all accusations against this incarnation. */
  Incarnation next() {
    return new Incarnation(life, refutation + 1);
  }

  @Override
  public int compareTo(Incarnation other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return life + "." + refutation;
  }
}
