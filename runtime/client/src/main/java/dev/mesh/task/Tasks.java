package dev.mesh.task;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.StreamItem;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/**
 * The tasks of the mesh, whatever their kinds. To handle and start tasks with types, use {@link
 * dev.mesh.workflow.Workflows}.
 *
 * <pre>{@code
 * record Sum(int a, int b) {}
 * Kind<Sum, Integer> add = Kind.job("add", Sum.class, Integer.class);
 * mesh.workflows().handleJob(add, (sum, job) -> sum.a() + sum.b());
 * mesh.tasks().submit(add.task(new Sum(2, 3)).untyped())
 *     .thenAccept(result -> System.out.println(result.as(Integer.class))); // 5
 * }</pre>
 *
 * <p>Every peer can submit any task and answer questions about it. Thread-safe; nothing here
 * blocks. If a stage fails, its {@link TasksException} has the reason, and says whether the outcome
 * is known.
 */
public interface Tasks extends HandlerRegistry {

  /** The maximum number of tasks that {@link #list} returns. */
  int MAX_LIST = 500;

  /**
   * Submits a task and waits for its result. The stage fails with {@code NOT_COMPLETED} if the task
   * ends without a result. The stage has no time-out; to limit the wait, give the task a deadline.
   * If this peer stops, the task goes on; ask another peer with {@link #await}.
   */
  CompletionStage<TaskResult> submit(Task task);

  /**
   * Submits a task. The stage completes when the task is on disk at a majority; from then on it is
   * never lost. If the mesh has the same task already, the stage completes with the existing task.
   * If the mesh has a different task under this id, the stage fails with {@code CONFLICT}.
   */
  CompletionStage<Submitted> enqueue(Task task);

  /**
   * Submits many tasks. The mesh may accept some and refuse others: the stage completes with an
   * outcome for each task, in the order of {@code tasks}, and does not fail.
   */
  CompletionStage<List<Outcome>> enqueueAll(List<Task> tasks);

  /**
   * Returns a task. Fails with {@code GONE} if the task has ended and is no longer kept, and with
   * {@code NOT_FOUND} if the mesh does not know it. A peer that reaches no majority returns its own
   * copy of the task, marked as stale, or fails with {@code READ_ONLY}. A handler or a step gets no
   * such copy.
   */
  CompletionStage<TaskView> get(String id);

  /**
   * Waits for the end of a task, for at most {@code wait}, and returns the task in its state at
   * that time.
   */
  CompletionStage<TaskView> await(String id, Duration wait);

  /**
   * Returns a task like {@link #await}, together with its payload and its times.
   *
   * @param wait the longest wait for the end of the task; zero for the present state
   */
  default CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return unsupported("describe");
  }

  /**
   * Cancels an open task or a failed workflow, and returns its new state. A running handler is
   * interrupted, and its result is refused. The children of the task are cancelled, too. If its
   * handler has begun with steps, the task {@code ID:cleanup} lets it clean up, see {@link
   * dev.mesh.task.steps.Cancelled}. A task of an exact kind instead {@linkplain TaskView#isStopping
   * stays open} until its work has stopped and is undone.
   */
  CompletionStage<TaskView> cancel(String id);

  /**
   * Cancels a task like {@link #cancel}, unless it has ended. A failed workflow stays as it is, and
   * can still be retried. Fails with an {@link InvalidTaskException} at feature level 2.
   */
  default CompletionStage<TaskView> cancelIfOpen(String id) {
    return unsupported("cancelIfOpen");
  }

  /**
   * Runs a failed task again, as it was submitted, and returns its new state. A task that has not
   * failed is returned unchanged.
   */
  CompletionStage<TaskView> retry(String id);

  /**
   * Lets a blocked key go on without its failed head, and returns that task. The task stays failed,
   * and can no longer be retried. Fails with {@code CONFLICT} if the task blocks no key.
   */
  default CompletionStage<TaskView> skip(String id) {
    return unsupported("skip");
  }

  /** Returns the state, the head and the queue of a key, without waiting for the key's tasks. */
  default CompletionStage<KeyStatus> key(String name) {
    return unsupported("key");
  }

  /** Returns the space of all states and blocked heads; empty below feature level 3. */
  default CompletionStage<Optional<KeySpace>> keySpace() {
    return unsupported("keySpace");
  }

  /** Returns a page of keys with the sizes of their states. Needs feature level 3. */
  default CompletionStage<KeyPage> keys(KeySearch search) {
    return unsupported("keys");
  }

  /**
   * Deletes the state of a key, if it has one. Repeating the call never deletes a later state.
   * Fails with {@code CONFLICT} while the key has a head, or if the state has another version.
   *
   * @param version the {@link KeyPage.Entry#stateVersion} from {@link #keys}
   */
  default CompletionStage<Void> deleteKeyState(String key, long version) {
    return unsupported("deleteKeyState");
  }

  /**
   * Assigns a waiting task to the given peer, and returns the task. The assignment ignores the
   * task's placement, capabilities and start time. A task that is not waiting is left unchanged.
   * The stage fails with {@code CONFLICT} if the peer cannot run the task, if the task's kind is
   * paused, or if the task waits for another task, for a signal, or because of its {@link
   * Task.Limit}.
   */
  CompletionStage<TaskView> assign(String id, PeerId peer);

  /**
   * Sends a signal to a task, whose handler gets it by {@link DurableSteps#signal}, now or later.
   * Returns the task's state. Only the first value sent under a name counts: the stage fails with
   * {@code CONFLICT} if an open task already has a different value, or if the task has ended
   * without the signal. A task of an exact kind instead queues each such signal.
   */
  CompletionStage<TaskView> signal(String id, String name, byte[] value);

  /**
   * Queues a signal behind the others of its name. The handler takes them in that order. Repeating
   * the call has no effect; it fails with {@code CONFLICT} if the task has another value under the
   * same name and {@code signalId}, or has ended.
   *
   * @param signalId 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  default CompletionStage<TaskView> queueSignal(
      String id, String name, String signalId, byte[] value) {
    return unsupported("queueSignal");
  }

  /**
   * Queues a signal like {@link #queueSignal}, and waits for the handler's reply; empty if the wait
   * is over. A repeated call gets the same reply. Fails with {@link TasksException.NoReply} if the
   * task has ended without one, with {@code GONE} if none can come, and with {@link
   * TasksException.NoReplyYet} if the task has failed. A request that the handler refuses or cannot
   * read fails with {@link TasksException.Rejected}.
   */
  default CompletionStage<Optional<Bytes>> request(
      String id, String name, String requestId, byte[] value, Duration wait) {
    return unsupported("request");
  }

  /**
   * Queues a signal, and first starts the task unless one of its kind is open under its id.
   * Repeating the call has no effect. A failed task with that id is a {@code CONFLICT}.
   */
  default CompletionStage<Submitted> signalOrStart(
      Task task, String name, String signalId, byte[] value) {
    return unsupported("signalOrStart");
  }

  /**
   * Works like {@link #queueSignal}, but does not return the task with its steps. So it costs the
   * same however long the history is.
   */
  default CompletionStage<Void> postSignal(String id, String name, String signalId, byte[] value) {
    return queueSignal(id, name, signalId, value).thenRun(() -> {});
  }

  /**
   * Works like {@link #signalOrStart} at the cost of {@link #postSignal}. Returns whether the task
   * was there before.
   */
  default CompletionStage<Boolean> postSignalOrStart(
      Task task, String name, String signalId, byte[] value) {
    return signalOrStart(task, name, signalId, value).thenApply(Submitted::existing);
  }

  /**
   * The answer to a signal.
   *
   * @param existing false if the signal has started the task
   * @param isRepeat whether the task had the signal already
   */
  @API(status = API.Status.INTERNAL)
  record Signalled(TaskView view, boolean existing, boolean isRepeat) {}

  /**
   * Sends any signal.
   *
   * @param isBrief whether the answer may lack the task's steps and large values
   */
  @API(status = API.Status.INTERNAL)
  default CompletionStage<Signalled> send(OutgoingSignal signal, boolean isBrief) {
    return unsupported("send");
  }

  /**
   * Works like {@link #send} and {@link #signalOrStart}. A signal without headers gets those of the
   * task.
   */
  @API(status = API.Status.INTERNAL)
  default CompletionStage<Signalled> sendOrStart(
      Task task, OutgoingSignal signal, boolean isBrief) {
    return unsupported("sendOrStart");
  }

  /** Works like {@link #request} for a signal that may have headers. */
  @API(status = API.Status.INTERNAL)
  default CompletionStage<Optional<Bytes>> ask(OutgoingSignal request, Duration wait) {
    return unsupported("ask");
  }

  /**
   * Returns the events of a task's stream after a number; 0 is its beginning. Waits until there are
   * any or the task has ended, for at most {@code wait}.
   */
  default CompletionStage<StreamPage> stream(String id, long after, Duration wait) {
    return unsupported("stream");
  }

  /** Returns a page of a kept task's history, from a position on; 0 is its beginning. */
  default CompletionStage<TaskHistory> history(String id, int from) {
    return unsupported("history");
  }

  /**
   * Lists the {@linkplain TaskView#isStuck stuck} tasks by their ids.
   *
   * @param search may have only the start of the ids, a limit and a cursor
   */
  default CompletionStage<TaskPage> searchStuck(TaskSearch search) {
    return unsupported("searchStuck");
  }

  /** Returns what a repair would do, and changes nothing. */
  default CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return unsupported("planRepair");
  }

  /** Repairs a task, and returns what was done. */
  default CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return unsupported("repair");
  }

  /**
   * Sets how long the ended tasks of a kind are kept, whatever its code says; empty takes that
   * back. Returns all {@link #retentions}.
   */
  default CompletionStage<List<RetentionRule>> setRetention(
      String kind, Optional<Duration> retention) {
    return unsupported("setRetention");
  }

  /** Returns the kinds that have a retention of their own, in alphabetical order. */
  default CompletionStage<List<RetentionRule>> retentions() {
    return unsupported("retentions");
  }

  /** Returns the methods by which programs outside the mesh claim tasks. */
  TaskClaims claims();

  /**
   * Returns tasks in the order of their ids, without results and histories. A peer that reaches no
   * majority returns only the tasks that it has a copy of. {@link #search} also says whether there
   * are more tasks than the limit.
   */
  CompletionStage<List<TaskView>> list(Query query);

  /** Returns a page of the tasks that match, like {@link #list}, and a cursor if there are more. */
  default CompletionStage<TaskPage> search(TaskSearch search) {
    return unsupported("search");
  }

  /**
   * Returns the numbers of tasks by kind and state. The ledgers keep these numbers, so the call is
   * as fast with millions of tasks as with none. Fails unless the leaders of all ledgers answer.
   */
  default CompletionStage<TaskCounts> counts() {
    return unsupported("counts");
  }

  /**
   * Returns the number of tasks in a group. Fails with {@code NOT_FOUND} if the mesh keeps no task
   * of the group.
   */
  CompletionStage<TaskGroup> group(String name);

  /**
   * Waits until all tasks of a group have ended, for at most {@code wait}, and returns the group at
   * that time. Submit all tasks first: a group counts as ended whenever it has no open task.
   */
  CompletionStage<TaskGroup> awaitGroup(String name, Duration wait);

  /**
   * Cancels the tasks of a group that have not ended, like {@link #cancel}. Returns the group when
   * they have ended, or after 20 s with the counts so far; the cancel then goes on, see {@link
   * #awaitGroup}.
   */
  CompletionStage<TaskGroup> cancelGroup(String name);

  /**
   * Pauses a kind: tasks of this kind wait until {@link #resume}, and running ones go on. Returns
   * all paused kinds. At most 100 kinds can be paused.
   */
  CompletionStage<List<String>> pause(String kind);

  /** Ends the pause of a kind. Returns the kinds that are still paused. */
  CompletionStage<List<String>> resume(String kind);

  /** Returns the paused kinds. */
  CompletionStage<List<String>> paused();

  /**
   * Lists the limits of up to {@link #MAX_LIST} keys that begin with a prefix.
   *
   * @param after {@link LimitPage#after} of the previous page; empty text for the first page
   */
  default CompletionStage<LimitPage> listLimits(String prefix, String after) {
    return unsupported("listLimits");
  }

  /**
   * Sets a limit for all tasks that name its key, also for those that already wait. A rate replaces
   * the tasks' rates, and a cap their caps, until {@link #resetLimit}. Returns the key's limits.
   */
  default CompletionStage<LimitPage> setLimit(Task.Limit limit) {
    return unsupported("setLimit");
  }

  /** Lets the tasks that name a key follow their own limits again. Returns the key's limits. */
  default CompletionStage<LimitPage> resetLimit(String key) {
    return unsupported("resetLimit");
  }

  private <T> CompletionStage<T> unsupported(String method) {
    return CompletableFuture.failedStage(
        new UnsupportedOperationException(getClass().getName() + " does not implement " + method));
  }

  /**
   * Events of a task's stream.
   *
   * @param last the number after which to read on
   * @param hasGap whether events in front of these are no longer kept
   * @param end how the task has ended, if no further event follows
   */
  record StreamPage(List<StreamItem> events, long last, boolean hasGap, Optional<TaskStatus> end) {}

  /**
   * A task that the mesh has accepted.
   *
   * @param existing true if the mesh had the same task already
   */
  record Submitted(TaskView view, boolean existing) {}

  /**
   * The outcome for one task of {@link #enqueueAll}. Exactly one of the two components is present.
   */
  record Outcome(Optional<Submitted> submitted, Optional<TasksException> refusal) {
    public static Outcome of(Submitted submitted) {
      return new Outcome(Optional.of(submitted), Optional.empty());
    }

    public static Outcome refused(TasksException refusal) {
      return new Outcome(Optional.empty(), Optional.of(refusal));
    }
  }

  /**
   * Selects the tasks to list.
   *
   * @param status lists only tasks with this status
   * @param limit 1 to {@link #MAX_LIST}
   * @param after lists only tasks with a greater id, to continue an earlier listing
   * @param group lists only tasks of this group
   */
  record Query(
      Optional<TaskStatus> status, int limit, Optional<String> after, Optional<String> group) {
    public Query(Optional<TaskStatus> status, int limit, Optional<String> after) {
      this(status, limit, after, Optional.empty());
    }

    public Query {
      if (limit < 1 || limit > MAX_LIST) {
        throw new InvalidTaskException("limit " + limit + " is not in 1 to " + MAX_LIST);
      }
    }
  }
}
