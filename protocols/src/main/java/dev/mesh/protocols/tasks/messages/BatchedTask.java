package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.Optional;

/**
 * A queued task that the award of its key's head shows to a worker.
 *
 * @param ticket names the task in the report, and tells it from any other task that gets its id
 * @param seed present in all tasks of a batch, or below level 4 in none
 */
public record BatchedTask(String id, String ticket, TaskContent content, Optional<Seed> seed) {
  public static BatchedTask of(TaskRecord task, Optional<Seed> seed) {
    return new BatchedTask(task.id(), ticketOf(task), task.content(), seed);
  }

  public static String ticketOf(TaskRecord task) {
    // A restore gives the orders to other tasks.
    long check = task.content().digest() ^ task.id().hashCode();
    return task.order() + "." + Long.toHexString(check);
  }

  /** Returns at least the size of the binary form. */
  public int bytes() {
    return (seed.isPresent() ? 48 : 32) + id.length() + ticket.length() + content.length();
  }

  /** Writes the tasks as release 0.5 does, and then their seeds. */
  static Bytes toBytes(List<BatchedTask> tasks) {
    BinaryWriter out = new BinaryWriter(1024);
    out.list(tasks, (it, to) -> it.content.writeTo(to.text(it.id).text(it.ticket)));
    tasks.forEach(task -> task.seed.ifPresent(it -> it.writeTo(out)));
    return out.done();
  }

  static List<BatchedTask> fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    List<BatchedTask> tasks =
        in.list(it ->
            new BatchedTask(it.text(), it.text(), TaskContent.readFrom(it), Optional.empty()));
    return in.hasMore() ? tasks.stream().map(it -> it.with(Seed.readFrom(in))).toList() : tasks;
  }

  private BatchedTask with(Seed other) {
    return new BatchedTask(id, ticket, content, Optional.of(other));
  }
}
