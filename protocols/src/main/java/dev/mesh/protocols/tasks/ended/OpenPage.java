package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.IdHash;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The page of {@link EndedTasks} that still grows. */
final class OpenPage {

  /** The size of an id's hash, plus one byte that says whether the task has completed. */
  private static final int HASH_BYTES = 2 * Long.BYTES + Byte.BYTES;

  /** The value of that byte for an id that is free again, whatever earlier pages say. */
  private static final int FREED = 2;

  /** What an archived task counts for in place of its record, because its id takes as much heap. */
  private static final int ARCHIVED_BYTES = 256;

  private final int number;
  private final BinaryWriter records = new BinaryWriter(4096);
  private final BinaryWriter hashes = new BinaryWriter(4096);
  private final PageSummary.Builder summary = new PageSummary.Builder();
  private int weight;
  private int archivedBytes;
  private long firstEnd;
  private long lastEnd;

  OpenPage(int number) {
    this.number = number;
  }

  /** Continues a page that a checkpoint has stored, with the records of the accepted ids. */
  OpenPage(
      int number,
      PageInfo info,
      Bytes storedHashes,
      Bytes storedRecords,
      Predicate<String> staysOn) {
    this.number = number;
    hashes.append(storedHashes);
    Page.inHeap(storedRecords).tasks(staysOn).forEach(task -> add(task, task.content().readKind()));
    weight = info.weight();
    archivedBytes = info.bytes() - storedRecords.length() - storedHashes.length();
    firstEnd = info.lastEnd(); // the time of the first end is not stored
    lastEnd = info.lastEnd();
  }

  void addId(IdHash id, boolean completed, long now) {
    addHash(id, completed ? 1 : 0, now);
  }

  void freeId(IdHash id, long now) {
    addHash(id, FREED, now);
  }

  void addArchived() {
    weight += ARCHIVED_BYTES;
    archivedBytes += ARCHIVED_BYTES;
  }

  private void addHash(IdHash id, int end, long now) {
    firstEnd = isEmpty() ? now : firstEnd;
    lastEnd = Math.max(lastEnd, now);
    hashes.i64(id.high()).i64(id.low()).u8(end);
  }

  static void forEachId(Bytes hashes, BiConsumer<IdHash, Boolean> visitor, Consumer<IdHash> freed) {
    for (BinaryReader in = new BinaryReader(hashes); in.hasMore(); ) {
      IdHash id = new IdHash(in.i64(), in.i64());
      int end = in.u8();
      if (end == FREED) {
        freed.accept(id);
      } else {
        visitor.accept(id, end != 0);
      }
    }
  }

  void add(TaskRecord ended, String kind) {
    weight += PageWeight.of(ended);
    if (!ended.isFailedOrStuck()) {
      records.bytes(ended::writeTo);
      summary.add(ended, kind);
    }
  }

  int number() {
    return number;
  }

  boolean isEmpty() {
    return hashes.length() == 0;
  }

  boolean isFull(int fullWeight) {
    return weight >= fullWeight || hashes.length() >= fullWeight;
  }

  long firstEnd() {
    return firstEnd;
  }

  long lastEnd() {
    return lastEnd;
  }

  /** Returns the records so far. Later records do not change them. */
  Bytes records() {
    return records.done();
  }

  Bytes hashes() {
    return hashes.done();
  }

  PageInfo info() {
    // The ids count as well, so that a flood of failed tasks is bounded like any other.
    int bytes = records.length() + hashes.length() + archivedBytes;
    return new PageInfo(lastEnd, bytes, hashes.length() / HASH_BYTES, weight, summary.build());
  }
}
