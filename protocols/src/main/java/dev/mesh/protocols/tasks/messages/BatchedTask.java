package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;

/**
 * A queued task that the award of its key's head shows to a worker.
 *
 * @param ticket names the task in the report, and tells it from any other task that gets its id
 */
public record BatchedTask(String id, String ticket, TaskContent content) {
  public static BatchedTask of(TaskRecord task) {
    // A restore gives the orders to other tasks.
    long check = task.content().digest() ^ task.id().hashCode();
    return new BatchedTask(task.id(), task.order() + "." + Long.toHexString(check), task.content());
  }

  /** Returns at least the size of the binary form. */
  public int bytes() {
    return 32 + id.length() + ticket.length() + content.length();
  }

  static Bytes toBytes(List<BatchedTask> tasks) {
    return new BinaryWriter(1024)
        .list(tasks, (it, out) -> it.content.writeTo(out.text(it.id).text(it.ticket)))
        .done();
  }

  static List<BatchedTask> fromBytes(Bytes bytes) {
    return new BinaryReader(bytes)
        .list(in -> new BatchedTask(in.text(), in.text(), TaskContent.readFrom(in)));
  }
}
