package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.HexFormat;

/**
 * The 128 bits from which a task's steps derive their idempotency keys. A seed is no secret.
 *
 * <p>The first seed follows from the submission, or for a child from its parent's seed. A manual
 * retry and a clean-up keep the seed; continuing as new and a rerun change it. Open tasks depend on
 * these functions: do not change them.
 */
public record Seed(IdHash bits) {
  /** Returns the first seed of a task. A restore gives an order out again, but at a later time. */
  public static Seed ofSubmission(String id, long submittedAt, long order) {
    return of(order + " " + submittedAt + " " + id);
  }

  /** Returns the next seed. A task that continues once more after a restore gets the same one. */
  public Seed continued() {
    return of(text() + " continued");
  }

  /** Returns the seed of a child. A call that is repeated after a restore gets the same one. */
  public Seed ofChild(String call) {
    return of(text() + " child " + call);
  }

  /** Returns the seed of the child that a retry starts in place of this one. */
  public Seed replaced() {
    return of(text() + " replaced");
  }

  /**
   * Returns the seed of the next task, which the mesh starts for a signal that this one has left.
   */
  public Seed ofNextTask(String sentEntry) {
    return of(text() + " next " + sentEntry);
  }

  /** Returns the seed after a rerun. The id tells a task from its clean-up. */
  public Seed rerun(String id, long nowMillis) {
    return of(text() + " " + nowMillis + " " + id);
  }

  private static Seed of(String origin) {
    return new Seed(IdHash.of(origin));
  }

  /** Returns the seed as workers get it. */
  public String text() {
    return HexFormat.of().toHexDigits(bits.high()) + HexFormat.of().toHexDigits(bits.low());
  }

  public void writeTo(BinaryWriter out) {
    out.i64(bits.high()).i64(bits.low());
  }

  public static Seed readFrom(BinaryReader in) {
    return new Seed(new IdHash(in.i64(), in.i64()));
  }
}
