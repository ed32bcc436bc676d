package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Optional;

/**
 * A report of a replica's view and progress. Each replica sends a report at every tick, and the
 * others answer with what the sender lacks.
 *
 * @param isActive whether the view has begun; false while the replica waits for the NEW-VIEW
 * @param wantedView the view that the replica wants to be in; greater than {@code view} if the
 *     replica wants another primary
 * @param stable the sequence number of the stable checkpoint
 * @param committed the sequence number up to which all batches are committed
 * @param recovery present while the replica does not vote because it has lost its disk
 */
public record StatusReport(
    long view,
    boolean isActive,
    long wantedView,
    long stable,
    long committed,
    long executed,
    Optional<Recovering> recovery)
    implements PbftMessage {

  /**
   * The recovery state of a replica that has lost its disk.
   *
   * @param nonce a random number, which the other replicas repeat in their {@link RecoveryAnswer}
   * @param awaitedCheckpoint the checkpoint that must become stable before the replica votes; 0 if
   *     unknown
   */
  public record Recovering(long nonce, long awaitedCheckpoint) {}

  @Override
  public void writeTo(BinaryWriter out) {
    out.i64(view).flag(isActive).i64(wantedView).i64(stable).i64(committed).i64(executed);
    out.optional(recovery, (it, to) -> to.i64(it.nonce).i64(it.awaitedCheckpoint));
  }

  static StatusReport readFrom(BinaryReader in) {
    return new StatusReport(
        in.i64(),
        in.flag(),
        in.i64(),
        in.i64(),
        in.i64(),
        in.i64(),
        in.optional(from -> new Recovering(from.i64(), from.i64())));
  }
}
