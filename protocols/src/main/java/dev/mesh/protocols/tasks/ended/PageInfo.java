package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * What the heap holds about a page of {@link EndedTasks}.
 *
 * @param lastEnd when the last task on the page ended, by the steady clock
 * @param tasks the number of ids on the page
 * @param weight the sum of the {@link PageWeight}s
 */
public record PageInfo(long lastEnd, int bytes, int tasks, int weight, PageSummary summary) {
  PageInfo withoutSummary() {
    return new PageInfo(lastEnd, bytes, tasks, weight, PageSummary.EMPTY);
  }

  void writeTo(BinaryWriter out) {
    summary.writeTo(out.i64(lastEnd).i32(bytes).i32(tasks).i32(weight));
  }

  static PageInfo readFrom(BinaryReader in) {
    return new PageInfo(in.i64(), in.i32(), in.i32(), in.i32(), PageSummary.readFrom(in));
  }
}
