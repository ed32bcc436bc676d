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
 * While a failure is being undone, its stack stays behind that of an undo. Used by one thread at a
 * time.
 */
public final class FailureLog {
  private final RunHost host;
  private final Supplier<HandlerRules> rules;
  private final RunHistory history;
  private final UnsentRequests unsent;
  private Optional<String> noted = Optional.empty();
  private Optional<Throwable> undone = Optional.empty();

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
    return noted.isPresent() || !stack().isEmpty();
  }

  private String stack() {
    return noted.or(() -> history.find(EntryKind.STACK).map(it -> it.value().asUtf8())).orElse("");
  }

  /** Says that an ending for this failure begins, or goes on. */
  public void beginEnding(Throwable failure) {
    undone = Optional.of(failure);
  }

  /** Says that all is undone, so that the task shows only its first failure again. */
  public void endUndos() {
    undone = Optional.empty();
    StackText.firstFailureIn(stack()).ifPresent(this::send);
  }

  /** Lets the next report replace the task's stack, or remove it. */
  public void note(Optional<Throwable> thrown) {
    Optional<Throwable> failure = thrown.filter(any -> rules.get().allows(Behaviour.STACKS, host));
    if (host.isForApplication()
        && Behaviour.STACKS.isAt(host.level())
        && (failure.isPresent() || hasStack())) {
      send(failure.map(this::textOf).orElse(""));
    }
  }

  private String textOf(Throwable failure) {
    int maxBytes = EntryKind.STACK.maxNoteBytes();
    return undone
        .filter(any -> history.has(EntryKind.UNWIND.entry()))
        .flatMap(this::stackOf)
        .map(first -> StackText.ofUndo(failure, first, maxBytes))
        .orElseGet(() -> StackText.of(failure, maxBytes));
  }

  /** An older worker may have replaced the stack of the first failure with that of an undo. */
  private Optional<String> stackOf(Throwable first) {
    return StackText.firstFailureIn(stack())
        .or(() -> Optional.of(stack()).filter(it -> StackText.isOf(first, it)));
  }

  private void send(String stack) {
    noted = Optional.of(stack);
    unsent.addRider(UnsentRequests.store(EntryKind.STACK.entry(), Bytes.utf8(stack)));
  }
}
