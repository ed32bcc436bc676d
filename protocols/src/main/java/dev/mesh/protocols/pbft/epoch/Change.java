package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A proposal for the next epoch. Approvals count together only if their changes are equal.
 *
 * @param epoch the number of the new epoch
 * @param groups the groups whose states are handed over; any other group begins empty
 */
public record Change(long epoch, Roster roster, SortedSet<String> groups) {
  /** The version of the rules for a change. A build is never ready for a version that it lacks. */
  private static final int FORMAT = 1;

  public Change {
    groups = Collections.unmodifiableSortedSet(new TreeSet<>(groups));
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(512);
    writeTo(out);
    return out.done();
  }

  public void writeTo(BinaryWriter out) {
    roster.writeTo(out.u8(FORMAT).i64(epoch));
    out.texts(groups);
  }

  public static Change readFrom(BinaryReader in) {
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException("a change of replicas has the unknown format " + format);
    }
    return new Change(in.i64(), Roster.readFrom(in), new TreeSet<>(in.texts()));
  }
}
