package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.OwnId;
import java.util.Optional;

/**
 * Children with ids of their own. Such a child has a proxy, see {@link ChildProxies}. Any other
 * task may have its id, so each letter from a proxy is checked against the child's {@link
 * OwnId.Origin}.
 */
public final class OwnIds {
  private final BufferedRows rows;
  private boolean hasAny;

  OwnIds(BufferedRows rows) {
    this.rows = rows;
    this.hasAny = rows.get(Table.OWN_IDS.key()).isPresent();
  }

  /** Returns whether a child may have taken an id that the leader has just seen free. */
  public boolean hasAny() {
    return hasAny;
  }

  void started() {
    if (!hasAny) {
      hasAny = true;
      rows.add(Table.OWN_IDS.key(), Bytes.EMPTY);
    }
  }

  public static Optional<OwnId.Origin> originOf(TaskRecord task) {
    return task.content().readQueueing().originOf(task.id());
  }

  /** Returns whether a proxy stands in for a task. */
  public static boolean isBehind(TaskRecord task, String proxy) {
    return task.content().readQueueing().proxyOf(task.id()).equals(Optional.of(proxy));
  }

  /**
   * Returns the proxy through which alone a task is retried, because it knows whether the parent
   * has gone on.
   */
  public static Optional<String> proxyToRetry(TaskRecord task) {
    return originOf(task).filter(OwnId.Origin::isAttached).map(OwnId.Origin::proxy);
  }

  static String whyTaken(String id) {
    return "another task already has the id '%s'; choose another id, or delete that task if it has ended"
        .formatted(id);
  }
}
