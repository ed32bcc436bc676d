package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;

/**
 * A page of the decisions that have changed, in the order of their latest changes.
 *
 * @param revision the next page begins after this revision
 * @param more whether more changed decisions follow this page
 */
public record DecisionChanges(List<Decision> decisions, long revision, boolean more) {
  /** The position before the first change. */
  public static final DecisionChanges NONE = new DecisionChanges(List.of(), 0, false);

  public Bytes toBytes() {
    return new BinaryWriter(1024)
        .list(decisions, Decision::writeTo)
        .i64(revision)
        .flag(more)
        .done();
  }

  public static DecisionChanges fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return new DecisionChanges(in.list(Decision::readFrom), in.i64(), in.flag());
  }
}
