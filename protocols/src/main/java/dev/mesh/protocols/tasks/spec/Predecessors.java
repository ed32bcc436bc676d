package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The tasks that must end before another task may start.
 *
 * @param tasks their ids, at most {@value #MAX}
 * @param anyEnd whether these tasks may end in any way; otherwise they must complete
 */
public record Predecessors(List<String> tasks, boolean anyEnd) {
  public static final int MAX = 100;
  public static final Predecessors NONE = new Predecessors(List.of(), false);

  /** The flag for {@code anyEnd}. In the binary form, it shares a byte with the number of tasks. */
  private static final int ANY_END = 0x80;

  public Predecessors {
    tasks = List.copyOf(tasks);
    if (tasks.size() > MAX) {
      throw new IllegalArgumentException(tasks.size() + " predecessors, more than " + MAX);
    }
  }

  public boolean isEmpty() {
    return tasks.isEmpty();
  }

  Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(64);
    writeTo(out);
    return out.done();
  }

  public void writeTo(BinaryWriter out) {
    out.u8(tasks.size() + (anyEnd && !isEmpty() ? ANY_END : 0));
    tasks.forEach(out::text);
  }

  public static Predecessors readFrom(BinaryReader in) {
    int first = in.u8();
    int count = first % ANY_END;
    if (count > MAX) {
      throw new BinaryReader.MalformedException(count + " predecessors, more than " + MAX);
    }
    List<String> tasks = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      tasks.add(in.text());
    }
    return new Predecessors(tasks, first >= ANY_END);
  }
}
