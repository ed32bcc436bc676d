package dev.mesh.task.calls;

import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.service.TraceHeaders;
import dev.mesh.task.service.VerifiedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.TreeSet;

/** Converts the tasks of applications to the form that the ledger keeps. */
final class TaskContents {
  private TaskContents() {}

  static TaskContent of(Task task) {
    Task.PeerChoice peer = task.peer();
    if (peer.agreement().isPresent()) {
      return of(VerifiedTask.wrap(task));
    }
    Relations relations = task.relations();
    Requirement requirement =
        new Requirement(
            task.kind(),
            new TreeSet<>(peer.capabilities()),
            Way.valueOf(peer.placement().name()),
            peer.avoided());
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            task.priority(),
            task.retries(),
            task.timing().notBefore().map(Instant::toEpochMilli).orElse(0L),
            task.timing().deadline().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE),
            new Predecessors(relations.after(), relations.anyEnd()),
            relations.limit().map(TaskContents::limit),
            relations.group());
    return TaskContent.of(spec, task.payload(), TraceHeaders.traceOf(task));
  }

  private static Limit limit(Task.Limit limit) {
    return new Limit(limit.key(), limit.max(), limit.per().map(Duration::toMillis).orElse(0L));
  }
}
