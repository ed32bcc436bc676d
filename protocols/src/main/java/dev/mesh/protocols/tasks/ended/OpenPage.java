package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.IdHash;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.function.BiConsumer;

/** The page of {@link EndedTasks} that still grows. */
final class OpenPage {

  /** The size of an id's hash, plus one byte that says whether the task has completed. */
  private static final int HASH_BYTES = 2 * Long.BYTES + Byte.BYTES;

  private final int number;
  private final BinaryWriter records = new BinaryWriter(4096);
  private final BinaryWriter hashes = new BinaryWriter(4096);
  private final PageSummary.Builder summary = new PageSummary.Builder();
  private int weight;
  private long firstEnd;
  private long lastEnd;

  OpenPage(int number) {
    this.number = number;
  }

  /** Continues a page that a checkpoint has stored. */
  OpenPage(int number, PageInfo info, Bytes storedHashes, Bytes storedRecords) {
    this.number = number;
    hashes.append(storedHashes);
    Page.inHeap(storedRecords).tasks().forEach(task -> add(task, task.content().readKind()));
    weight = info.weight();
    firstEnd = info.lastEnd(); // the time of the first end is not stored
    lastEnd = info.lastEnd();
  }

  void addId(IdHash id, boolean completed, long now) {
    firstEnd = isEmpty() ? now : firstEnd;
    lastEnd = Math.max(lastEnd, now);
    hashes.i64(id.high()).i64(id.low()).flag(completed);
  }

  static void forEachId(Bytes hashes, BiConsumer<IdHash, Boolean> visitor) {
    for (BinaryReader in = new BinaryReader(hashes); in.hasMore(); ) {
      visitor.accept(new IdHash(in.i64(), in.i64()), in.flag());
    }
  }

  void add(TaskRecord ended, String kind) {
    weight += PageWeight.of(ended);
    if (!ended.hasFailed()) {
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
    int bytes = records.length() + hashes.length();
    return new PageInfo(lastEnd, bytes, hashes.length() / HASH_BYTES, weight, summary.build());
  }
}
