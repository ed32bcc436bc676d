package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.pbft.epoch.Approvals.Stance;
import java.util.List;
import java.util.Optional;

/**
 * A replica's own stance, with a promise: while an approval may count, the replica votes only in
 * the groups which that approval names. So a group that a decided change does not name has never
 * had a quorum, and loses nothing when it begins empty. A pledge is on disk before its stance is
 * sent.
 *
 * @param number the number of the request that carries the stance; 0 before the first one
 * @param groups the groups common to all approvals that may count; absent if there is no approval
 */
record Pledge(long epoch, long number, Stance stance, Optional<List<String>> groups) {
  static Pledge none(Epoch epoch) {
    return new Pledge(epoch.number(), 0, Stance.NONE, Optional.empty());
  }

  boolean allows(String group) {
    return groups.map(it -> it.contains(group)).orElse(true);
  }

  /** Returns the pledge for a later stance. The earlier promises still hold. */
  Pledge followedBy(long nextNumber, Stance next) {
    Optional<List<String>> common =
        next.change().map(it -> it.groups().stream().filter(this::allows).toList());
    return new Pledge(epoch, nextNumber, next, common.or(() -> groups));
  }

  /** Returns the pledge that remains once the stance has replaced all earlier ones. */
  Pledge ordered() {
    return new Pledge(epoch, number, stance, stance.change().map(it -> List.copyOf(it.groups())));
  }

  void writeTo(BinaryWriter out) {
    out.i64(epoch).i64(number).bytes(stance.toBytes()).optional(groups, (it, to) -> to.texts(it));
  }

  static Pledge readFrom(BinaryReader in) {
    return new Pledge(
        in.i64(), in.i64(), Stance.fromBytes(in.bytes()), in.optional(BinaryReader::texts));
  }
}
