package dev.mesh.cli.job;

import dev.mesh.cli.client.Console;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Wire;
import java.util.HashSet;
import java.util.Set;

/**
 * Tells the user, once for each kind, that no peer can run a task. The task goes on waiting,
 * because a peer or a worker outside the mesh may still come. Thread-safe.
 */
public final class UnhandledKinds {
  private static final int MAX_KINDS = 20;

  private final Console console;
  private final Set<String> told = new HashSet<>();

  public UnhandledKinds(Console console) {
    this.console = console;
  }

  /** Looks at the reason why a task waits. */
  public synchronized void check(TaskView task) {
    String why = task.why().orElse("");
    String code = task.whyCode().orElseGet(() -> Wire.text(WaitCode.ofReleasedText(why)));
    boolean lacksHandler = code.equals(Wire.text(WaitCode.NO_HANDLER));
    if ((lacksHandler || code.equals(Wire.text(WaitCode.NO_CAPABILITY)))
        && told.size() < MAX_KINDS
        && told.add(task.kind())) {
      String remedy =
          lacksHandler && task.kind().equals("exec") ? "; start a peer with --allow-exec" : "";
      console.report("mesh: task %s waits: %s%s".formatted(task.id(), why, remedy));
    }
  }
}
