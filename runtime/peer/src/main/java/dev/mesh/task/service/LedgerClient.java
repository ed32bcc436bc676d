package dev.mesh.task.service;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Refused;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends the calls of this peer's applications to the leader of the ledger. Thread-safe. */
final class LedgerClient {
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  private final Supplier<Optional<String>> readOnly;
  private final TaskNode node;
  private final OpenCalls calls;

  /**
   * Generates call numbers. The numbers start at the current time, because late answers to calls
   * from before a restart may still arrive.
   */
  private final AtomicLong numbers = new AtomicLong(System.currentTimeMillis() << 20);

  /**
   * @param readOnly returns the reason why this peer refuses writes now, if it does
   */
  LedgerClient(Supplier<Optional<String>> readOnly, TaskNode node, OpenCalls calls) {
    this.readOnly = readOnly;
    this.node = node;
    this.calls = calls;
  }

  /**
   * Returns the exception with which this peer currently refuses writes; empty if the peer accepts
   * writes.
   */
  Optional<TasksException> refusal() {
    return readOnly
        .get()
        .map(why -> new TasksException(Code.READ_ONLY, why + "; try another peer, or again later"));
  }

  /** Returns an unused number for a call. */
  long nextNumber() {
    return numbers.incrementAndGet();
  }

  /**
   * Sends a call. The answer may be a refusal.
   *
   * @param make creates the call with its number
   * @param limit the longest wait for the answer; empty for no limit
   */
  CompletionStage<Answer> open(Function<Long, Call> make, Optional<Duration> limit) {
    TaskCall call = new TaskCall(make.apply(nextNumber()), node::forget);
    TaskCall opened =
        limit.isPresent() ? calls.open(call, limit.get()) : calls.openWithoutLimit(call);
    node.call(opened);
    return opened;
  }

  /**
   * Sends a call that only the leader can answer. The stage fails if the call is refused.
   *
   * @param wait how long the leader may hold its answer back
   */
  CompletionStage<Answer> call(Function<Long, Call> make, Duration wait) {
    Optional<TasksException> refusal = refusal();
    return refusal.isPresent()
        ? CompletableFuture.failedStage(refusal.get())
        : open(make, Optional.of(wait.plus(ANSWER_TIMEOUT))).thenApply(LedgerClient::accepted);
  }

  /** Returns the answer, or throws if it is a refusal. */
  static Answer accepted(Answer answer) {
    if (answer instanceof Refused refused) {
      throw exception(refused);
    }
    return answer;
  }

  static TasksException exception(Refused refused) {
    return switch (refused.reason()) {
      case INVALID, NO_PREDECESSOR -> new InvalidTaskException(refused.message());
      case NOT_FOUND -> new TasksException(Code.NOT_FOUND, refused.message());
      case CONFLICT -> new TasksException(Code.CONFLICT, refused.message());
      case GONE -> new TasksException(Code.GONE, refused.message());
      case FULL -> new TasksException(Code.TOO_MUCH, refused.message());
    };
  }
}
