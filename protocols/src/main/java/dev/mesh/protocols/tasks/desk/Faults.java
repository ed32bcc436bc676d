package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.MeshException;
import dev.mesh.protocols.tasks.desk.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps a defect in the leader's own rules from stopping the other tasks. The task that a rule has
 * thrown at fails with that reason, through the log like any other end, and can be retried.
 */
final class Faults {
  /** The most faults that wait for the host; further ones repeat these. */
  private static final int MAX_KEPT = 16;

  private final Desk desk;
  private List<TaskFaultException> unreported = new ArrayList<>();

  Faults(Desk desk) {
    this.desk = desk;
  }

  /** Records a fault, and returns what users are told of it. An error of the store is no fault. */
  String report(String task, RuntimeException cause) {
    if (cause instanceof MeshException) {
      throw cause;
    }
    TaskFaultException fault = new TaskFaultException(task, cause);
    if (unreported.size() < MAX_KEPT) {
      unreported.add(fault);
    }
    String what = fault.getMessage();
    return "the mesh's own program is at fault, and its data is sound: %s; report this with the log of the ledger's leader"
        .formatted(what.substring(0, Math.min(what.length(), 1_000)));
  }

  /**
   * Runs a rule that moves a task on, and lets the task fail if the rule throws.
   *
   * @param token see {@link Desk#end}
   * @param otherwise runs when that failure is committed
   */
  void guard(String task, long token, Runnable rule, AfterCommit otherwise) {
    try {
      rule.run();
    } catch (RuntimeException e) {
      desk.fail(task, token, report(task, e), otherwise);
    }
  }

  List<TaskFaultException> take() {
    List<TaskFaultException> taken = unreported;
    unreported = new ArrayList<>();
    return taken;
  }
}
