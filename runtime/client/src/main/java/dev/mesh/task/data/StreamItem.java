package dev.mesh.task.data;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.StreamEvent;
import org.apiguardian.api.API;

/**
 * An event of a task's stream: a chunk, or a reset that withdraws chunks because their try does not
 * count.
 *
 * @param number the place in the stream, from 1; it leaps after lost writes
 * @param step the step that has emitted the chunk; empty text outside steps
 * @param resetsFrom 0 for a chunk. A reset withdraws the earlier chunks of its step from this
 *     number on
 */
public record StreamItem(long number, String step, long resetsFrom, Bytes data) {
  @API(status = API.Status.INTERNAL)
  public static StreamItem of(StreamEvent it) {
    return new StreamItem(it.number(), it.step(), it.resetsFrom(), it.data());
  }

  public boolean isReset() {
    return resetsFrom != 0;
  }

  /** Returns whether this is a reset that withdraws a chunk. */
  public boolean withdraws(StreamItem chunk) {
    return toEvent().withdraws(chunk.toEvent());
  }

  private StreamEvent toEvent() {
    return new StreamEvent(number, step, resetsFrom, data);
  }

  /**
   * Returns the data as UTF-8; empty text for a reset. If the handler emits bytes, a chunk may end
   * inside a character: then join the {@link #data} of a step's chunks first.
   */
  public String text() {
    return data.asUtf8();
  }
}
