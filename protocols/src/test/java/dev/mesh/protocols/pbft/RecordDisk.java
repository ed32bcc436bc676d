package dev.mesh.protocols.pbft;

import java.util.ArrayList;
import java.util.List;

/** The synced records of a replica. */
final class RecordDisk {
  final List<DiskRecord> records = new ArrayList<>();

  void write(PbftEffect.Persist write) {
    for (DiskRecord next : write.records()) {
      records.removeIf(old -> old.kind() == next.kind() && old.sequence() == next.sequence());
      records.removeIf(
          old -> next.kind() == DiskRecord.Kind.STABLE && old.sequence() < next.sequence());
      records.add(next);
    }
  }
}
