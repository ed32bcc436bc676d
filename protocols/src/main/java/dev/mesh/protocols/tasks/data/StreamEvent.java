package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * A chunk that a handler has emitted, or a reset: a step runs again, and readers must drop its
 * earlier chunks.
 *
 * @param number the place in the task's stream, from 1; it leaps after lost writes
 * @param step the name of the step; empty text outside steps
 * @param resetsFrom 0 for a chunk. A reset withdraws the chunks of its step from this number up to
 *     its own
 */
public record StreamEvent(long number, String step, long resetsFrom, Bytes data) {
  /** The largest chunk, in bytes. */
  public static final int MAX_CHUNK_BYTES = 64 * 1024;

  private static final int OVERHEAD = 24;

  public boolean isReset() {
    return resetsFrom != 0;
  }

  /** Returns whether this event is a reset that withdraws another event. */
  public boolean withdraws(StreamEvent other) {
    return isReset()
        && !other.isReset()
        && other.number >= resetsFrom
        && other.number < number
        && other.step.equals(step);
  }

  /** Returns what the event counts towards the size of its stream. */
  public int bytes() {
    return OVERHEAD + step.length() + data.length();
  }

  public void writeTo(BinaryWriter out) {
    out.i64(number).text(step).i64(resetsFrom).bytes(data);
  }

  public static StreamEvent readFrom(BinaryReader in) {
    return new StreamEvent(in.i64(), in.text(), in.i64(), in.bytes());
  }
}
