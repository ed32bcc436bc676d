package dev.mesh.task.calls;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Refused;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks.Outcome;
import dev.mesh.task.Tasks.Submitted;
import dev.mesh.task.TasksException;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.calls.WatchedSubmissions.Watched;
import dev.mesh.task.json.RefusedKeys;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.ledger.LedgerRefusals;
import dev.mesh.task.ledger.Notification;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.service.AwaitedTasks;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.task.telemetry.TraceHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Submits tasks, alone and in batches, with their notifications and large payloads. */
final class SubmitCalls {
  /** The most tasks that {@link #enqueueAll} submits at once. */
  private static final int CHUNK = 1_000;

  /** A chunk of {@link #enqueueAll} ends when its payloads have this size. */
  private static final int CHUNK_BYTES = 8 << 20;

  /**
   * With several ledgers, a chunk has at most this many tasks with predecessors. They may form a
   * chain, and each link of a chain waits for a commit.
   */
  private static final int CHUNK_SUCCESSORS = 100;

  /** The longest wait within a submission, well below the time-out of that call. */
  private static final Duration MAX_WATCH = LedgerClient.ANSWER_TIMEOUT.dividedBy(2);

  private final LedgerClient ledgers;
  private final CallValues values;
  private final TaskSettings settings;

  SubmitCalls(CallValues values, TaskSettings settings) {
    this.ledgers = values.ledgers();
    this.values = values;
    this.settings = settings;
  }

  CompletionStage<TaskResult> submit(Task task) {
    return AwaitedTasks.awaiting(task.id(), inTurn(task, this::submitNow));
  }

  /** Makes a call after the batches that have yet to send tasks of its key. */
  private <T> CompletionStage<T> inTurn(Task task, Function<Task, CompletionStage<T>> call) {
    if (!values.batches().isBusy()) {
      return call.apply(task);
    }
    TransactionWarning.check(task.kind());
    Task traced = withCallersTrace(task);
    return values.batches().send(idsOf(task).toList(), false, () -> call.apply(traced));
  }

  private static Stream<String> idsOf(Task task) {
    return Stream.concat(Stream.of(task.id()), task.relations().after().stream());
  }

  private static Task withCallersTrace(Task task) {
    return TraceHeaders.traceOf(task)
        .map(it -> task.metadata().withTrace(Optional.of(it.traceparent()), it.tracestate()))
        .map(task::metadata)
        .orElse(task);
  }

  private CompletionStage<TaskResult> submitNow(Task task) {
    Optional<TasksException> refusal = refusal(task);
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    String id = task.id();
    CompletionStage<Answer> end =
        notification(task).isEmpty() && task.metadata().startAgain().isEmpty()
            ? open(task, true, Optional.empty())
            : enqueueNow(task).thenCompose(submitted -> awaitEnd(id));
    return end.thenCompose(answer -> values.shown(TaskViews.found(answer)))
        .thenApply(TaskViews::result);
  }

  private CompletionStage<Answer> awaitEnd(String id) {
    return ledgers.open(
        ledgers.ledgerOf(id),
        number -> new Call.Get(number, id, Call.Get.UNTIL_END, false),
        Optional.empty());
  }

  /**
   * Returns the notification task that calls the {@code notifyUrl} after {@code task} has ended;
   * empty if there is no such URL.
   */
  private static Optional<Task> notification(Task task) {
    return task.relations().notifyUrl().map(url -> Notification.after(task, url));
  }

  CompletionStage<Submitted> enqueue(Task task) {
    return inTurn(task, this::enqueueNow);
  }

  private CompletionStage<Submitted> enqueueNow(Task task) {
    return enqueueOne(task)
        .thenApply(
            outcome -> outcome.submitted().orElseThrow(() -> outcome.refusal().orElseThrow()));
  }

  /** See {@link WatchedSubmissions}. A task that needs more than one call is only enqueued. */
  CompletionStage<Watched> enqueueAndWatch(
      Task task, Duration wait, Consumer<Supplier<TaskView>> onAccepted) {
    if (wait.isZero()
        || !task.relations().after().isEmpty()
        || task.relations().notifyUrl().isPresent()
        || task.metadata().startAgain().isPresent()
        || values.batches().isBusy()
        || values.delays(task.id(), List.of(), task.payload())
        || refusal(task).isPresent()) {
      return unwatched(enqueue(task), wait);
    }
    long startNanos = System.nanoTime();
    AtomicReference<Answer> accepted = new AtomicReference<>();
    return ledgers
        .submitAndWatch(
            task.id(),
            TaskContents.of(task),
            wait.compareTo(MAX_WATCH) < 0 ? wait : MAX_WATCH,
            first -> {
              accepted.set(first);
              onAccepted.accept(() -> submitted(task.id(), task.kind(), first).view());
            })
        .exceptionally(failure ->
            Optional.ofNullable(accepted.get())
                .orElseThrow(() -> (TasksException) Failures.unwrap(failure)))
        .thenCompose(last ->
            accepted.get() == null
                ? unwatched(withoutWatch(task, last), wait)
                : watched(
                    task, accepted.get(), last, wait.minusNanos(System.nanoTime() - startNanos)));
  }

  private static CompletionStage<Watched> unwatched(
      CompletionStage<Submitted> call, Duration wait) {
    return call.thenApply(it -> new Watched(it, Optional.of(wait)));
  }

  /** Deals with a refusal, or with a task that had ended before the call. */
  private CompletionStage<Submitted> withoutWatch(Task task, Answer answer) {
    return answer instanceof Refused it && it.reason() == Answer.Reason.CONFLICT
        ? enqueueNow(task) // tries the forms of earlier releases
        : shown(submitted(task.id(), task.kind(), answer));
  }

  /**
   * @param last the same as {@code first} if the wait has failed
   */
  @SuppressWarnings("ReferenceEquality")
  private CompletionStage<Watched> watched(Task task, Answer first, Answer last, Duration left) {
    Optional<Duration> rest = Optional.of(left.isNegative() ? Duration.ZERO : left);
    if (last == first || !(last instanceof Answer.Found found)) {
      return shown(submitted(task.id(), task.kind(), first)).thenApply(it -> new Watched(it, rest));
    }
    boolean isOver = !found.task().record().isOpen() || left.isNegative();
    boolean isExisting = first instanceof Answer.Found it && it.existing();
    return shown(new Submitted(TaskViews.of(found.task(), true), isExisting))
        .thenApply(it -> new Watched(it, isOver ? Optional.empty() : rest));
  }

  CompletionStage<List<Outcome>> enqueueAll(List<Task> tasks) {
    List<Outcome> outcomes = new ArrayList<>(tasks.size());
    Supplier<CompletionStage<List<Outcome>>> call =
        () -> enqueueFrom(0, tasks, outcomes, new RefusedKeys()).thenApply(done -> outcomes);
    boolean isInChunks = endOfChunk(0, tasks) < tasks.size();
    return isInChunks || values.batches().isBusy()
        ? values
            .batches()
            .send(tasks.stream().flatMap(SubmitCalls::idsOf).toList(), isInChunks, call)
        : call.get();
  }

  /**
   * Submits the tasks in chunks. Each chunk waits until all tasks of the previous chunk are
   * accepted or refused. A task that has found no room keeps the later ones of its key out.
   */
  private CompletionStage<Void> enqueueFrom(
      int first, List<Task> tasks, List<Outcome> outcomes, RefusedKeys refused) {
    if (first >= tasks.size()) {
      return CompletableFuture.completedStage(null);
    }
    List<Task> chunk = tasks.subList(first, endOfChunk(first, tasks));
    return Stages.each(chunk, task -> enqueueInOrder(task, refused))
        .thenCompose(done -> {
          outcomes.addAll(done);
          for (int i = 0; i < chunk.size(); i++) {
            if (done.get(i)
                .refusal()
                .filter(it -> it.isTemporary() || it instanceof TasksException.NoRoom)
                .isPresent()) {
              refused.add(chunk.get(i));
            }
          }
          return enqueueFrom(first + chunk.size(), tasks, outcomes, refused);
        });
  }

  private CompletionStage<Outcome> enqueueInOrder(Task task, RefusedKeys refused) {
    return refused
        .refusal(task)
        .map(it -> CompletableFuture.completedStage(Outcome.refused(it)))
        .orElseGet(() -> enqueueOne(task));
  }

  private int endOfChunk(int first, List<Task> tasks) {
    int end = first;
    int last = Math.min(first + CHUNK, tasks.size());
    long bytes = 0;
    int successors = 0;
    while (end < last && bytes < CHUNK_BYTES && successors < CHUNK_SUCCESSORS) {
      Task task = tasks.get(end++);
      bytes += task.payload().length();
      successors += ledgers.count() > 1 && !task.relations().after().isEmpty() ? 1 : 0;
      if (values.needsUpload(task.payload())) {
        break; // later tasks must not overtake the upload
      }
    }
    return end;
  }

  private CompletionStage<Outcome> enqueueOne(Task task) {
    Optional<TasksException> refusal = refusal(task);
    if (refusal.isPresent()) {
      return CompletableFuture.completedStage(Outcome.refused(refusal.get()));
    }
    String id = task.id();
    String kind = task.kind();
    CompletionStage<Outcome> outcome =
        open(task, false, Optional.of(LedgerClient.ANSWER_TIMEOUT))
            .thenCompose(answer -> shown(submitted(id, kind, answer)))
            .thenApply(Outcome::of)
            .exceptionally(failure -> Outcome.refused((TasksException) Failures.unwrap(failure)));
    return notification(task)
        .map(it -> outcome.thenCompose(accepted -> enqueueAfter(accepted, it)))
        .orElse(outcome);
  }

  /** Submits the notification of a task that was accepted. */
  private CompletionStage<Outcome> enqueueAfter(Outcome task, Task notification) {
    return task.refusal().isPresent()
        ? CompletableFuture.completedStage(task)
        : enqueueOne(notification)
            .thenApply(outcome -> outcome.refusal().map(Outcome::refused).orElse(task));
  }

  /** Reads the answer to a submission, and throws if it is a refusal. */
  private static Submitted submitted(String id, String kind, Answer answer) {
    return LedgerRefusals.accepted(answer) instanceof Answer.Found found
        ? new Submitted(TaskViews.of(found.task(), false), found.existing())
        : new Submitted(TaskView.submitted(id, kind), false);
  }

  private CompletionStage<Submitted> shown(Submitted task) {
    return values.shown(task.view()).thenApply(view -> new Submitted(view, task.existing()));
  }

  private Optional<TasksException> refusal(Task task) {
    TransactionWarning.check(task.kind());
    return ledgers.refusal().or(() -> settings.refusal(task, ledgers.level()));
  }

  private CompletionStage<Answer> open(Task task, boolean untilEnd, Optional<Duration> limit) {
    Optional<Trace> trace = TraceHeaders.traceOf(task); // of the caller's thread
    List<String> after = task.relations().after();
    if (!values.delays(task.id(), after, task.payload())) {
      return open(task, trace, untilEnd, limit);
    }
    Task bare = task.payload(Bytes.EMPTY);
    return values.send(
        task.id(),
        task.kind(),
        after,
        task.payload(),
        stored -> open(bare.payload(stored), trace, untilEnd, limit));
  }

  private CompletionStage<Answer> open(
      Task task, Optional<Trace> trace, boolean untilEnd, Optional<Duration> limit) {
    return send(task, TaskContents.of(task, trace), untilEnd, limit)
        .thenCompose(answer ->
            answer instanceof Refused it && it.reason() == Answer.Reason.CONFLICT
                ? RepeatedPayloads.find(ledgers, task)
                    .thenCompose(old ->
                        old.map(same -> send(task, same, untilEnd, limit))
                            .orElse(CompletableFuture.completedStage(answer)))
                : CompletableFuture.completedStage(answer));
  }

  private CompletionStage<Answer> send(
      Task task, TaskContent content, boolean untilEnd, Optional<Duration> limit) {
    String id = task.id();
    Optional<String> again = task.metadata().forOneCall().startAgain();
    return ledgers.open(
        ledgers.ledgerOf(id),
        number -> new Call.Submit(number, id, content, untilEnd, again),
        limit);
  }
}
