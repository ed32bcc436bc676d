package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.failure.StackText;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.usercode.LogFields;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells the developer of a run's failures: in the worker's log, and with the stack on the task.
 * Used by one thread at a time.
 */
public final class FailureLog {
  private final RunHost host;
  private final Supplier<HandlerRules> rules;
  private final RunHistory history;
  private final UnsentRequests unsent;
  private boolean hasNoted;

  public FailureLog(
      RunHost host, RunHistory history, UnsentRequests unsent, Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.host = host;
    this.history = history;
    this.unsent = unsent;
  }

  /** Reports the failure of a step that will be retried. */
  public void ofTry(String step, String message, Throwable failure) {
    log(Optional.of(step), message, Optional.of(failure));
    note(Optional.of(failure));
  }

  public void log(Optional<String> step, String message, Optional<Throwable> failure) {
    if (host.isForApplication()) {
      LogFields.Scope scope =
          LogFields.presentWith(step.map(it -> Map.of(LogFields.STEP, it)).orElse(Map.of()))
              .enter();
      try {
        failure.ifPresentOrElse(it -> host.warn(message, it), () -> host.warn(message));
      } finally {
        scope.leave();
      }
    }
  }

  public boolean hasStack() {
    return hasNoted
        || history.find(EntryKind.STACK).filter(it -> !it.value().isEmpty()).isPresent();
  }

  /** Lets the next report replace the task's stack, or remove it. */
  public void note(Optional<Throwable> thrown) {
    Optional<Throwable> failure = thrown.filter(any -> rules.get().allows(Behaviour.STACKS, host));
    if (host.isForApplication()
        && Behaviour.STACKS.isAt(host.level())
        && (failure.isPresent() || hasStack())) {
      hasNoted = true;
      String stack = failure.map(it -> StackText.of(it, EntryKind.STACK.maxNoteBytes())).orElse("");
      unsent.addRider(UnsentRequests.store(EntryKind.STACK.entry(), Bytes.utf8(stack)));
    }
  }
}
