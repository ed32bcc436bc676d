package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.LineSplitter;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.Submission;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.turns.Cost;
import dev.mesh.http.turns.ImportTurns;
import dev.mesh.http.turns.TeamQueue;
import dev.mesh.http.values.Inliner;
import dev.mesh.http.wire.Exchange;
import dev.mesh.persistence.Errors;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.json.RefusedKeys;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Submits tasks that arrive as NDJSON, one on each line, and answers with one line for each task in
 * the same order, while the request is still arriving. An invalid line is answered with an error
 * object; the other tasks are still submitted, except for {@link RefusedKeys}. Blank lines are
 * skipped. With a wait, a task's line comes when the task has ended.
 *
 * <p>Lines are submitted in bounded batches, one batch at a time, which slows down a client that
 * sends faster than the mesh accepts. A team's batches take {@link ImportTurns}. Some clients read
 * no answers until they have sent everything, so a bounded buffer keeps the answers for them. When
 * the buffer is full, the server stops reading. Used only on the request's event loop, unless a
 * method says otherwise.
 */
final class TaskLines implements Exchange.BodyReader {
  static final String TYPE = "application/x-ndjson";

  private static final String ACTION = "POST /v1/tasks";
  private static final int MAX_UNANSWERED = 1_000;
  private static final long MAX_UNSENT_BYTES = 16 << 20;

  /** How many copies of a line a peer holds until the mesh has accepted its task. */
  private static final int COPIES = 4;

  private static final int SMALL_ANSWER_BYTES = 1024;
  private static final long RETRY_MILLIS = 20;

  /** A valid line, and the answer that it will get. */
  private record Line(long number, int size, Submission sent, CompletableFuture<Answer> answer) {}

  /** A line after the check of its scope. Either {@code admitted} or {@code refusal} is null. */
  private record Checked(Line line, Submission admitted, Throwable refusal) {}

  /** An answer, and whether a large result must take the place of its reference. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Answer(byte[] line, boolean hasReference) {}

  private final Call call;
  private final Inliner inliner;
  private final Exchange exchange;
  private final Tasks tasks;
  private final Function<byte[], Submission> parser;
  private final Admission admission;
  private final Optional<ImportTurns> turns;
  private final HttpSettings settings;
  private final Optional<Duration> wait;
  private final Outlet out;
  private final LineSplitter splitter;

  private final Queue<Line> unsubmitted = new ArrayDeque<>();
  private final Queue<CompletableFuture<Answer>> answers = new ArrayDeque<>();
  private final AtomicBoolean isStepDue = new AtomicBoolean();
  private final RefusedKeys refusedKeys = new RefusedKeys();

  /** The size of the lines that are read, and not yet accepted by the mesh. */
  private long heldBytes;

  private long reservedBytes;
  private boolean isSubmitting;
  private boolean isWritingValue;
  private boolean isRead;

  private TaskLines(
      Call call,
      Tasks tasks,
      Function<byte[], Submission> parser,
      Admission admission,
      Optional<TeamQueue> queue,
      HttpSettings settings,
      Inliner inliner,
      Optional<Duration> wait,
      Outlet out) {
    this.call = call;
    this.inliner = inliner;
    this.exchange = call.exchange();
    this.tasks = tasks;
    this.parser = parser;
    this.admission = admission;
    this.turns = queue.map(it -> new ImportTurns(it, call.exchange().eventLoop(), this::stepSoon));
    this.settings = settings;
    this.wait = wait;
    this.out = out;
    this.splitter = new LineSplitter(Math.toIntExact(settings.maxBody()));
  }

  static Response response(
      Call call,
      Tasks tasks,
      Function<byte[], Submission> parser,
      Admission admission,
      Optional<TeamQueue> queue,
      HttpSettings settings,
      Inliner inliner,
      Optional<Duration> wait) {
    call.audit().countAs(Audit.Kind.QUIET); // each task gets a line
    return Response.stream(
        TYPE,
        out -> {
          out.reportFailureAs(problem -> line(problem.json()));
          new TaskLines(call, tasks, parser, admission, queue, settings, inliner, wait, out).step();
        });
  }

  @Override
  public void onPiece(byte[] piece) {
    splitter.feed(piece).forEach(this::read);
    step();
  }

  @Override
  public void onEnd() {
    isRead = true;
    onPiece(new byte[] {'\n'});
  }

  private void read(LineSplitter.Line line) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    answers.add(answer);
    try {
      byte[] json = line.content().orElseThrow(this::tooLong).toArray();
      exchange.memory().checkFits(Json.treeBytes(json));
      Submission sent = Errors.contain(() -> parser.apply(json));
      int bytes = Math.max(json.length, sent.task().payload().length()); // notes on types grow
      unsubmitted.add(new Line(line.number(), bytes, sent.tracedBy(call), answer));
      heldBytes += bytes;
    } catch (RuntimeException e) {
      call.audit().part(ACTION, Audit.Kind.CHANGE).ended(e);
      settle(answer, refusal(line.number(), e));
    }
  }

  private Problem tooLong() {
    return new Problem(
        413,
        "too-large",
        "the line is longer than mesh.http.max-body allows (%d bytes)"
            .formatted(settings.maxBody()));
  }

  /** Does whatever can be done now: submits, answers, and reads on or pauses. */
  private void step() {
    while (!isSubmitting && !unsubmitted.isEmpty()) {
      admit(takeBatch());
    }
    while (!isWritingValue && !answers.isEmpty() && answers.peek().isDone()) {
      Answer answer = answers.remove().join();
      exchange.memory().release(weight(answer.line()));
      if (answer.hasReference()) {
        writeWithValue(Json.readTree(answer.line()));
      } else {
        out.write(answer.line());
      }
    }
    if (out.ended().toCompletableFuture().isDone()) {
      unsubmitted.clear();
    } else if (isRead) {
      if (answers.isEmpty() && !isWritingValue) {
        out.end();
      }
    } else if (mayRead()) {
      exchange.readBody(this);
    } else {
      exchange.pauseBody();
    }
  }

  private void writeWithValue(JsonNode task) {
    isWritingValue = true;
    inliner
        .writer(task, inliner.placesFor(call, task))
        .thenComposeAsync(it -> it.apply(out), exchange.eventLoop())
        .whenCompleteAsync(
            (done, failure) -> {
              if (failure != null) {
                out.fail(failure);
              }
              out.write(new byte[] {'\n'});
              isWritingValue = false;
              step();
            },
            exchange.eventLoop());
  }

  /** Returns whether there is room for more lines. If not, a later step is sure to come. */
  private boolean mayRead() {
    if (heldBytes >= 2 * settings.batchBytes() || answers.size() >= MAX_UNANSWERED) {
      return false;
    } else if (turns.isPresent()
        && !unsubmitted.isEmpty()
        && !turns.get().fits(unsubmitted.size(), heldBytes)) {
      return false; // parsing far ahead would keep the event loop from the other teams
    }
    // Only one may wait for the client, and the writer of a value does.
    CompletableFuture<Void> drained =
        out.drained(isWritingValue ? Long.MAX_VALUE : MAX_UNSENT_BYTES).toCompletableFuture();
    if (!drained.isDone()) {
      var _ = drained.thenRun(this::stepSoon);
      return false;
    } else if (!reserve(COPIES * (heldBytes + splitter.heldBytes()))) {
      var _ = exchange.eventLoop().schedule(this::stepSoon, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return false;
    }
    return true;
  }

  private boolean reserve(long bytes) {
    try {
      if (bytes <= reservedBytes) {
        exchange.memory().release(reservedBytes - bytes);
      } else if (splitter.heldBytes() > 0 && answers.isEmpty()) {
        exchange
            .memory()
            .add(bytes - reservedBytes); // half-read lines must not wait for each other
      } else if (!exchange.memory().tryAdd(bytes - reservedBytes)) {
        return false;
      }
      reservedBytes = bytes;
      return true;
    } catch (Problem noMemory) {
      if (answers.isEmpty()) {
        out.fail(noMemory);
      }
      return false;
    }
  }

  /** Schedules a step. Any thread. */
  private void stepSoon() {
    if (isStepDue.compareAndSet(false, true)) {
      exchange
          .eventLoop()
          .execute(() -> {
            isStepDue.set(false);
            step();
          });
    }
  }

  private List<Line> takeBatch() {
    List<Line> batch = new ArrayList<>(List.of(unsubmitted.remove()));
    long bytes = batch.get(0).size();
    while (!unsubmitted.isEmpty() && fits(batch.size() + 1, bytes + unsubmitted.peek().size())) {
      bytes += unsubmitted.peek().size();
      batch.add(unsubmitted.remove());
    }
    double fraction =
        Math.max(
            (double) batch.size() / settings.batchTasks(), (double) bytes / settings.batchBytes());
    turns.ifPresent(it -> it.begin(fraction));
    return batch;
  }

  private boolean fits(int count, long bytes) {
    return count <= settings.batchTasks()
        && bytes <= settings.batchBytes()
        && (turns.isEmpty() || turns.get().fits(count, bytes));
  }

  /** Submits the lines of a batch that are within the caller's scope, and refuses the others. */
  private void admit(List<Line> batch) {
    if (call.caller().scope().isEmpty()) {
      submit(withoutRefusedKeys(batch));
      return;
    }
    isSubmitting = true;
    CompletionStage<List<Checked>> checks =
        Stages.each(
            batch,
            line ->
                line.sent()
                    .admitted(admission, call.caller())
                    .handle((sent, failure) -> new Checked(line, sent, failure)));
    turns
        .map(it -> it.watch(checks))
        .orElse(checks)
        .thenAcceptAsync(
            all -> {
              isSubmitting = false;
              submit(withoutRefusedKeys(all.stream().flatMap(this::unlessRefused).toList()));
              step();
            },
            exchange.eventLoop());
  }

  private Stream<Line> unlessRefused(Checked checked) {
    Line line = checked.line();
    if (checked.refusal() == null) {
      return Stream.of(new Line(line.number(), line.size(), checked.admitted(), line.answer()));
    } else if (Problem.of(checked.refusal()).retryAfterSeconds().isPresent()) {
      refusedKeys.add(line.sent().task());
    }
    heldBytes -= line.size();
    refuse(line, checked.refusal());
    return Stream.empty();
  }

  /** Refuses the lines that would overtake a refused line of their key, and returns the others. */
  private List<Line> withoutRefusedKeys(List<Line> batch) {
    List<Line> others = new ArrayList<>(batch.size());
    for (Line line : batch) {
      Optional<TasksException> refusal = refusedKeys.refusal(line.sent().task());
      if (refusal.isPresent()) {
        heldBytes -= line.size();
        refuse(line, refusal.get());
      } else {
        others.add(line);
      }
    }
    return others;
  }

  private void submit(List<Line> batch) {
    if (batch.isEmpty()) {
      return;
    }
    isSubmitting = true;
    CompletableFuture.completedStage(batch)
        .thenCompose(this::enqueue)
        .whenCompleteAsync(
            (outcomes, failure) -> {
              for (int i = 0; i < batch.size(); i++) {
                Line line = batch.get(i);
                heldBytes -= line.size();
                if (failure == null) {
                  answer(line, outcomes.get(i));
                } else {
                  refusedKeys.add(line.sent().task());
                  refuse(line, failure);
                }
              }
              isSubmitting = false;
              step();
            },
            exchange.eventLoop());
  }

  private CompletionStage<List<Tasks.Outcome>> enqueue(List<Line> batch) {
    List<Task> all = batch.stream().map(it -> it.sent().task()).toList();
    if (turns.isEmpty()) {
      return tasks.enqueueAll(all);
    }
    Cost cost = Cost.ofTasks(all.size(), batch.stream().mapToLong(Line::size).sum());
    return turns.get().run(cost, () -> tasks.enqueueAll(all));
  }

  private void answer(Line line, Tasks.Outcome outcome) {
    if (outcome.refusal().isEmpty()) {
      accept(
          line, new Submission.Accepted(outcome.submitted().orElseThrow(), line.sent().warning()));
      return;
    } else if (outcome.refusal().get().isTemporary()) {
      refusedKeys.add(line.sent().task());
    }
    line.sent()
        .repeatInOldForm(tasks, outcome.refusal().get())
        .whenComplete((submitted, failure) -> {
          if (failure == null) {
            accept(line, submitted);
          } else {
            refuse(line, failure);
            stepSoon();
          }
        });
  }

  private void accept(Line line, Submission.Accepted accepted) {
    call.audit().part(ACTION, Audit.Kind.CHANGE, line.sent().task().id(), null);
    CompletableFuture<Answer> answer = line.answer(); // the line's payload is not kept
    describe(accepted.submitted().view())
        .thenAccept(json -> {
          settle(answer, accepted.warnIn(json));
          stepSoon();
        });
  }

  /** Returns the answer for an accepted task. A wait that fails is no error: the mesh has it. */
  private CompletionStage<ObjectNode> describe(TaskView accepted) {
    return wait.isEmpty()
        ? CompletableFuture.completedStage(TaskJson.brief(accepted))
        : CompletableFuture.completedStage(accepted.id())
            .thenCompose(id -> tasks.await(id, wait.get()))
            .handle((view, failure) -> failure != null || view.stale() ? accepted : view)
            .thenApply(view -> TaskJson.write(view).without("history"));
  }

  private void refuse(Line line, Throwable failure) {
    call.audit().part(ACTION, Audit.Kind.CHANGE, line.sent().task().id(), failure);
    settle(line.answer(), refusal(line.number(), failure).put("id", line.sent().task().id()));
  }

  /** Keeps an answer until the earlier ones are sent. Any thread. */
  private void settle(CompletableFuture<Answer> answer, ObjectNode json) {
    boolean hasReference = wait.isPresent() && !inliner.placesFor(call, json).isEmpty();
    byte[] line = line(json);
    try {
      exchange.memory().add(weight(line));
      answer.complete(new Answer(line, hasReference));
    } catch (Problem noMemory) {
      out.fail(noMemory);
    }
  }

  /** Returns how much an answer counts against the server's memory. Only results are large. */
  private static long weight(byte[] answer) {
    return answer.length > SMALL_ANSWER_BYTES ? answer.length : 0;
  }

  private static ObjectNode refusal(long number, Throwable failure) {
    return JsonResponses.reported(failure).json().put("line", number);
  }

  private static byte[] line(ObjectNode answer) {
    byte[] json = JsonFields.compact(answer);
    byte[] line = Arrays.copyOf(json, json.length + 1);
    line[json.length] = '\n';
    return line;
  }
}
