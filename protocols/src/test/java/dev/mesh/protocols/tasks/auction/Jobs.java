package dev.mesh.protocols.tasks.auction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The tasks of a simulated day and their handler, which notes what has really happened. */
final class Jobs {
  static final String KIND = "order";
  private static final int MAX_LOSSES = 10;
  private static final TaskSpec SPEC =
      new TaskSpec(
          new Requirement(KIND, Set.of(), Requirement.Way.AUCTION).toBytes(),
          0,
          new Attempts(Day.RETRIES, 0, Optional.empty()),
          0,
          Long.MAX_VALUE,
          Predecessors.NONE,
          Optional.empty(),
          Optional.empty(),
          Bytes.EMPTY,
          Queueing.NONE);

  static final class Job {
    long submittedAt;
    long endedAt;
    long triedAt;

    /** The time between the starts of the latest two runs; 0 before the second run. */
    long waitedMillis;

    boolean isBad;
    boolean hasSlept;
    boolean hangs;
    int losses;
    boolean isPaid;
    final List<Integer> failedAt = new ArrayList<>();
  }

  private record Start(int worker, long at) {}

  final Map<String, Job> all = new LinkedHashMap<>();
  private final List<Start> starts = new ArrayList<>();
  private final Day day;
  private final Ledgers ledgers;
  private final SeededRandom draws;

  Jobs(Day day, Ledgers ledgers, SeededRandom draws) {
    this.day = day;
    this.ledgers = ledgers;
    this.draws = draws;
  }

  void submit() {
    submit(draws.chance(day.badPercent()));
  }

  void submit(boolean isBad) {
    String id = "t" + all.size();
    Job job = new Job();
    job.submittedAt = ledgers.events.now();
    job.isBad = isBad;
    all.put(id, job);
    ledgers.call(
        ledgers.ledgerOf(id),
        call -> new Call.Submit(call, id, TaskContent.of(SPEC, Bytes.EMPTY), false),
        answer -> {});
  }

  /** Returns a worker's share of the runs that have started in a period. */
  double shareOf(int worker, long from, long until) {
    return starts.stream()
        .filter(it -> it.at() >= from && it.at() < until)
        .mapToInt(it -> it.worker() == worker ? 1 : 0)
        .average()
        .orElseThrow();
  }

  void run(int worker, AwardedTask task, Consumer<Result> report) {
    Job job = all.get(task.id());
    long now = ledgers.events.now();
    assertEquals(0, job.endedAt, "a task runs after its end");
    starts.add(new Start(worker, now));
    job.waitedMillis = job.triedAt == 0 ? 0 : now - job.triedAt;
    job.triedAt = now;
    Day.Trouble trouble = day.troubleOf(worker, now);
    job.hangs = trouble == Day.Trouble.HANGING;
    if (job.hangs) {
      return;
    } else if (trouble == Day.Trouble.CRASHING) {
      // A workflow with a history waits for a fix instead.
      job.endedAt = ++job.losses == MAX_LOSSES && !job.hasSlept ? now : 0;
      return;
    }
    long millis =
        draws.between(day.runMillis() / 2, day.runMillis() * 3 / 2)
            * (trouble == Day.Trouble.SLOW ? 5 : 1);
    Result result;
    TryNote note = TryNote.GOOD;
    if (day.hasSteps() && !job.hasSlept) {
      job.hasSlept = true;
      result = await(task, "sleep:1", "", List.of(store("reserve", "")));
    } else if (job.isBad || fails(trouble, now)) {
      millis = 2;
      job.failedAt.add(worker);
      String error = job.isBad ? "bad order" : "no route to the bank";
      result = failure(task, job, error);
      note = TryNote.failed(error, day.hasSteps() && job.failedAt.size() == Day.RETRIES);
    } else {
      job.isPaid = true;
      result = result(task, Outcome.SUCCESS, Bytes.EMPTY, List.of());
    }
    int retries = day.handler() == Day.Handler.AT_MOST_ONCE ? 0 : Day.RETRIES;
    job.endedAt = job.isPaid || job.failedAt.size() > retries ? now + millis : 0;
    Result sent = day.tellsTries() ? with(note, result) : result;
    ledgers.events.after(millis, () -> report.accept(sent));
  }

  private static Result with(TryNote note, Result result) {
    List<StepCommand> commands = new ArrayList<>(result.commands());
    commands.add(note.toCommand());
    return new Result(result.id(), result.token(), 0, result.outcome(), result.output(), commands);
  }

  private boolean fails(Day.Trouble trouble, long now) {
    return switch (trouble) {
      case BROKEN, OUTAGE -> true;
      case FLAPPING -> now % 6_000 < 3_000;
      case BROWNOUT -> draws.chance(33);
      case SLOW, HOT, NONE, HANGING, CRASHING -> false;
    };
  }

  /** A workflow retries its step, and then catches the failure and completes. */
  private Result failure(AwardedTask task, Job job, String error) {
    if (!day.hasSteps()) {
      Outcome outcome =
          day.handler() == Day.Handler.PLAIN ? Outcome.FAILURE : Outcome.PERMANENT_FAILURE;
      return result(task, outcome, Bytes.utf8(error), List.of());
    }
    return job.failedAt.size() <= Day.RETRIES
        ? await(task, "retry:charge:" + job.failedAt.size(), error, List.of())
        : result(
            task,
            Outcome.SUCCESS,
            Bytes.EMPTY,
            List.of(
                store("failed:charge", "{\"message\":\"" + error + "\"}"), store("release", "")));
  }

  /** Ends a run with a wait, and says that its worker keeps the run. */
  private static Result await(
      AwardedTask task, String timer, String note, List<StepCommand> steps) {
    List<StepCommand> commands = new ArrayList<>(steps);
    commands.add(new StepCommand.StartTimer(timer, 200, note));
    commands.add(store("note:cached", "0 kept"));
    return result(task, Outcome.SUSPENDED, Wait.forAny(List.of(timer)).toBytes(), commands);
  }

  private static StepCommand store(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  private static Result result(
      AwardedTask task, Outcome outcome, Bytes output, List<StepCommand> commands) {
    return new Result(task.id(), task.token(), 0, outcome, output, commands);
  }
}
