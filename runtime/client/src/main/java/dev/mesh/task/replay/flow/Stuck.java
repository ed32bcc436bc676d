package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import java.util.List;
import java.util.Optional;

/**
 * Says that only an operator can let the task go on. The run reports its cause, and no handler sees
 * it.
 */
public final class Stuck extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Optional<UndoAdvice> advice;

  /** Creates the mark for an unknown outcome. */
  public Stuck(Throwable cause) {
    super(cause);
    this.advice = Optional.empty();
  }

  Stuck(Throwable cause, UndoAdvice advice) {
    super(cause);
    this.advice = Optional.of(advice);
  }

  public boolean isOfUndo() {
    return advice.isPresent();
  }

  /**
   * Returns the text that follows the cause's message in the task's error. Call this after the
   * report is made, because that may remove a stored failure.
   *
   * @param sources the calls whose failure the cause is or has
   */
  public String advice(List<String> sources) {
    boolean isOfChild = sources.stream().anyMatch(it -> EntryKind.of(it).isChild());
    return advice
        .map(it -> it.text(sources))
        .orElse(isOfChild ? "; find out what that child has done, and supply its outcome" : "");
  }
}
