package dev.mesh.task;

import dev.mesh.protocols.Bytes;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Lets programs outside the mesh run its tasks, whatever language they are written in. A program
 * claims (takes) tasks and holds them under a session. The program's calls renew that session. When
 * the session ends, the mesh assigns the tasks again. Each assignment has a fencing token; calls
 * with an older token fail with {@code CONFLICT}. Thread-safe.
 */
public interface TaskClaims {
  int MAX_READY = 50;

  /**
   * Asks for waiting tasks. If several programs ask for the same task, only one gets it. The stage
   * completes with an empty list if no task comes in time.
   */
  CompletionStage<List<Claimed>> claim(Claim claim);

  /**
   * Asks for waiting tasks for a program that may go away while it waits. Once {@code abandoned}
   * has completed, the claim takes no task, and its stage soon completes with an empty list.
   */
  default CompletionStage<List<Claimed>> claim(Claim claim, CompletionStage<?> abandoned) {
    return claim(claim);
  }

  /**
   * Returns the tasks that can be claimed now, highest priority first, and the tasks that a session
   * holds. Each list has at most {@value #MAX_READY} tasks.
   *
   * @param kinds the kinds of the claimable tasks; empty for all
   */
  CompletionStage<Ready> ready(Set<String> kinds, Optional<String> session);

  /** The answer of {@link #ready}. */
  record Ready(List<Preview> ready, List<Preview> held) {}

  /**
   * Returns the tasks that claims with these kinds and capabilities would get now, in the order in
   * which they would get them, and the tasks that a session holds. Each list has at most {@value
   * #MAX_READY} tasks. The default implementation ignores the capabilities.
   *
   * @param kinds the kinds of the claimable tasks; empty for all
   */
  default CompletionStage<Claimable> claimable(
      Set<String> kinds, Set<String> capabilities, Optional<String> session) {
    return ready(kinds, session)
        .thenApply(it ->
            new Claimable(
                it.ready(),
                it.ready().size() == MAX_READY,
                it.held(),
                it.held().size() == MAX_READY));
  }

  /**
   * The answer of {@link #claimable}.
   *
   * @param moreReady whether more tasks are ready than the list has
   * @param moreHeld whether the session holds more tasks than the list has
   */
  record Claimable(List<Preview> ready, boolean moreReady, List<Preview> held, boolean moreHeld) {}

  /** A task with the first 400 bytes of its payload. */
  record Preview(
      String id, String kind, int priority, @Wire.Name("preview") @Wire.Note Bytes payload) {}

  /**
   * Renews the session under which a task is held, and returns the task.
   *
   * @param progress a human-readable note that is shown with the task; empty to keep the previous
   *     note
   */
  CompletionStage<TaskView> renew(String id, long token, Optional<String> progress);

  /** Ends a task with its result, and returns the task. */
  CompletionStage<TaskView> complete(String id, long token, byte[] result);

  /** Reports that an attempt has failed. The mesh retries the task if it has retries left. */
  CompletionStage<TaskView> fail(String id, long token, String error);

  /**
   * A request for tasks.
   *
   * @param worker the name of the program: 1 to 100 characters of {@code [A-Za-z0-9._-]}
   * @param kinds the kinds of tasks that the program can run
   * @param capabilities the capabilities that the program has
   * @param task the id of one specific task to claim, whatever its kind; such a claim does not
   *     wait. A session that holds the task gets it again, with the same token
   * @param max the maximum number of tasks to get, 1 to {@value #MAX_TASKS}
   * @param maxWait how long to wait for a task
   * @param lease the time-out of the session that the mesh opens for this claim: 1 second to 1 hour
   * @param session an existing session under which the program holds the tasks; {@code lease} then
   *     has no effect
   */
  record Claim(
      String worker,
      Set<String> kinds,
      Set<String> capabilities,
      Optional<String> task,
      int max,
      Duration maxWait,
      Duration lease,
      Optional<String> session) {
    private static final int MAX_TASKS = 100;
    private static final Duration MIN_LEASE = Duration.ofSeconds(1);
    private static final Duration MAX_LEASE = Duration.ofHours(1);

    /**
     * Validates all components.
     *
     * @throws InvalidTaskException if a value is invalid; the message gives the value and its
     *     bounds
     */
    public Claim {
      TaskChecks.checkName("worker", worker);
      kinds = Set.copyOf(kinds);
      kinds.forEach(Task::checkKind);
      capabilities = Set.copyOf(capabilities);
      task.ifPresent(Task::checkId);
      if (kinds.isEmpty() && task.isEmpty()) {
        throw new InvalidTaskException("a claim names no kind and no task; name one of them");
      } else if (max < 1 || max > MAX_TASKS) {
        throw new InvalidTaskException("max %d is not in 1 to %d".formatted(max, MAX_TASKS));
      } else if (lease.compareTo(MIN_LEASE) < 0 || lease.compareTo(MAX_LEASE) > 0) {
        throw new InvalidTaskException("lease %s is not in 1s to 1h".formatted(lease));
      }
    }
  }

  /**
   * A task that a program holds.
   *
   * @param attempt the number of this attempt, from 1
   * @param token the fencing token, which the other calls need
   * @param traceparent the submitter's span, so that the program can continue the trace
   * @param tracestate the vendors' data that goes with {@code traceparent}
   */
  record Claimed(
      String id,
      String kind,
      Bytes payload,
      int attempt,
      long token,
      Optional<Instant> deadline,
      Optional<String> traceparent,
      Optional<String> tracestate,
      @Wire.Flat TaskMetadata metadata) {

    /** Creates a task whose only metadata is its trace. */
    public Claimed(
        String id,
        String kind,
        Bytes payload,
        int attempt,
        long token,
        Optional<Instant> deadline,
        Optional<String> traceparent,
        Optional<String> tracestate) {
      this(
          id,
          kind,
          payload,
          attempt,
          token,
          deadline,
          traceparent,
          tracestate,
          TaskMetadata.NONE.withTrace(traceparent, tracestate));
    }

    /** Creates a task without a {@code tracestate}. */
    public Claimed(
        String id,
        String kind,
        Bytes payload,
        int attempt,
        long token,
        Optional<Instant> deadline,
        Optional<String> traceparent) {
      this(id, kind, payload, attempt, token, deadline, traceparent, Optional.empty());
    }
  }
}
