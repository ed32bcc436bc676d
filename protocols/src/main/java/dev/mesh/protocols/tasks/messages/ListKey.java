package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.Comparator;

/**
 * What the order of a list of tasks depends on.
 *
 * @param submittedAt by the wall clock; a list in the order of the ids ignores it
 */
public record ListKey(long submittedAt, String id) {
  static final Comparator<ListKey> BY_ID = Comparator.comparing(ListKey::id);

  static final Comparator<ListKey> OLDEST_FIRST =
      Comparator.comparingLong(ListKey::submittedAt).thenComparing(BY_ID);

  public static ListKey of(TaskRecord task) {
    return new ListKey(task.submittedAt(), task.id());
  }

  void writeTo(BinaryWriter out) {
    out.i64(submittedAt).text(id);
  }

  static ListKey readFrom(BinaryReader in) {
    return new ListKey(in.i64(), in.text());
  }
}
