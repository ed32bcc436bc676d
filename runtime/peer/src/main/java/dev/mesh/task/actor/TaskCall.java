package dev.mesh.task.actor;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A call from this peer's applications to a ledger, and the future that its caller waits for. It
 * does not keep the payload, because a caller may wait for long.
 */
final class TaskCall extends OpenCalls.Call<Answer> {
  /**
   * The wait of a submission for the end of its task.
   *
   * @param onAccepted gets the answer that accepts an open task, on the event loop
   */
  record Watch(Duration longest, Consumer<Answer> onAccepted) {}

  final int ledger;
  final long number;
  private final boolean changes;
  private final Consumer<TaskCall> givenUp;

  /** Empty once the task is accepted. */
  private Optional<Watch> watch;

  /** Why the ledger has not accepted the call so far; empty if the ledger has sent no refusal. */
  private volatile Optional<String> refusal = Optional.empty();

  /**
   * @param givenUp a callback that stops the retries. It runs, on any thread, after the caller has
   *     been told of a failure
   */
  TaskCall(int ledger, Call call, Optional<Watch> watch, Consumer<TaskCall> givenUp) {
    this.watch = watch;
    this.ledger = ledger;
    this.number = call.number();
    this.changes = call instanceof Call.Change;
    this.givenUp = givenUp;
  }

  /** Returns the watch, only the first time. */
  Optional<Watch> takeWatch() {
    Optional<Watch> taken = watch;
    watch = Optional.empty();
    return taken;
  }

  /** Notes that the latest attempt had no effect, because the ledger is full. */
  void refusedForNow(String why) {
    refusal = Optional.of(why);
    attemptRefused();
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    boolean first = super.completeExceptionally(failure);
    if (first) {
      givenUp.accept(this);
    }
    return first;
  }

  @Override
  public Throwable failure(String why, boolean uncertain) {
    if (!uncertain && refusal.isPresent()) {
      return new TasksException(Code.TOO_MUCH, refusal.get());
    }
    return uncertain && changes
        ? new TasksException(
            Code.UNAVAILABLE,
            why + ": the outcome is unknown; it is safe to repeat the call with the same id",
            false)
        : new TasksException(
            Code.UNAVAILABLE,
            why + ": nothing has changed; try again when a majority of the peers is up");
  }
}
