package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.books.TaskListener;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.BatchedTask;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Keys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets the tasks of one key share a commit, if their handler changes nothing but the key's state.
 *
 * <ol>
 *   <li>A worker says so with a result, by {@link EntryKind#BATCH}.
 *   <li>The award of the key's next head shows the tasks behind it: the <i>batch</i>. These tasks
 *       stay queued, so a cancel, a deadline or a lost worker needs no rule here.
 *   <li>The worker runs them in order, and reports their results with that of the head.
 *   <li>{@link Change.EndInBatch} completes each task if its key has the state that its run has
 *       seen. Any other result is dropped, and its task runs later.
 * </ol>
 */
final class KeyBatches {
  private static final int MAX_TASKS = 100;

  /** The most bytes in a batch. The state counts once for each task, because each one reads it. */
  static final int MAX_BYTES = 64 * 1024;

  /** A batch has so many tasks, and twice those that the worker has got through in the last one. */
  private static final int FIRST_TASKS = 8;

  private static final int MAX_KEYS = 10_000;

  /** A batch delays the result of its head, which must have this much time to spare. */
  private static final long SPARE_MILLIS = 1_000;

  /**
   * The kind whose worker takes batches, and the size of the next batch.
   *
   * @param alone how many heads get no batch first
   */
  private record Demand(String kind, int tasks, int alone) {}

  /** The end of a run in a batch. */
  private record Reported(String ticket, Optional<Bytes> next, Bytes result) {}

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Pauses pauses;
  private final TaskListener listener;
  private final LedgerState state;

  /** The keys whose latest result has asked for a batch, oldest first. */
  private final Map<String, Demand> demands = new LinkedHashMap<>();

  KeyBatches(Books books) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.pauses = books.pauses();
    this.listener = books.listener();
    this.state = books.state();
  }

  // ---- awards

  /** Returns a committed award with a batch of at most so many bytes, if it can have one. */
  AwardedTask offer(AwardedTask award, long maxBytes) {
    Optional<String> key = demands.isEmpty() ? Optional.empty() : Serial.keyOf(award.id());
    Demand demand = key.map(demands::get).orElse(null);
    TaskRow head = demand == null ? null : state.heldTask(award.id()).orElse(null);
    Optional<Bytes> seen = head == null ? Optional.empty() : Keys.soleInputOf(head);
    if (seen.isEmpty() || !head.kind().equals(demand.kind()) || !hasTime(head.spec())) {
      return award;
    } else if (award.attempt() > 1 && head.record().tries().failures() == 0) {
      // A task of the last batch may have killed its worker, and must not take others with it.
      int alone = Math.max(demand.alone(), demand.tasks() + 1);
      demands.put(key.get(), new Demand(demand.kind(), demand.tasks(), alone));
      return award;
    } else if (award.attempt() > 1 || demand.alone() > 0) {
      return award;
    }
    List<BatchedTask> batch = new ArrayList<>();
    long room = Math.min(maxBytes, MAX_BYTES);
    for (String id : state.keys().next(key.get(), demand.tasks())) {
      Optional<BatchedTask> next =
          follower(head, id).map(it -> BatchedTask.of(it.record(), state.seedOf(it.record())));
      room -= next.map(BatchedTask::bytes).orElse(0) + seen.get().length();
      if (next.isEmpty() || room < 0) {
        break;
      }
      batch.add(next.get());
    }
    return award.withBatch(batch);
  }

  private boolean hasTime(TaskSpec head) {
    long timeout = head.attempts().timeoutMillis();
    return head.deadline() > clock.wall() + SPARE_MILLIS
        && (timeout == 0 || timeout >= SPARE_MILLIS);
  }

  /** Returns a queued task, if it needs nothing but its key and a worker like the head's. */
  private Optional<TaskRow> follower(TaskRow head, String id) {
    return state
        .findBrief(id)
        .filter(it -> it.bytes() <= MAX_BYTES && isLike(head.spec(), it.spec()))
        .flatMap(any -> state.find(id))
        .filter(it ->
            it.record().award().isEmpty()
                && it.record().history().without(EntryKind.FIX).entries().isEmpty()
                && it.record().largeBytes() == 0
                && it.ownTurn().filter(turn -> turn.isDue(clock.stamp())).isPresent());
  }

  private boolean isLike(TaskSpec head, TaskSpec task) {
    return task.requirement().equals(head.requirement())
        && Requirement.wayOf(task.requirement()) != Requirement.Way.HASH
        && task.limit().isEmpty()
        && task.tenant().isEmpty()
        && task.after().isEmpty()
        && task.deadline() > clock.wall();
  }

  // ---- reports

  private static boolean isAboutBatch(StepCommand command) {
    return command.name().startsWith(EntryKind.BATCH.entry());
  }

  /** Returns the part of a report that is about its own task. */
  static Result withoutBatch(Result report) {
    return report.without(KeyBatches::isAboutBatch);
  }

  /**
   * Writes the ends of the batch in a report, behind the end of its head.
   *
   * @return the id of the task that has the key after these ends
   */
  Optional<String> write(TaskRow head, Result report) {
    String key = head.spec().serial().orElseThrow().key();
    int alone = Optional.ofNullable(demands.remove(key)).map(it -> it.alone() - 1).orElse(0);
    if (!state.has(Behaviour.KEY_BATCHES)
        || report.commands().stream().noneMatch(it -> EntryKind.BATCH.matches(it.name()))) {
      return state.keys().next(key);
    }
    List<Reported> runs = runsIn(report);
    demands.put(
        key,
        new Demand(
            head.kind(), Math.min(MAX_TASKS, FIRST_TASKS + 2 * runs.size()), Math.max(0, alone)));
    if (demands.size() > MAX_KEYS) {
      demands.remove(demands.keySet().iterator().next());
    }
    List<String> queue = state.keys().next(key, runs.size() + 1);
    int ended =
        runs.isEmpty() || pauses.isPaused(head.kind()) ? 0 : write(head, report, runs, queue);
    return ended < queue.size() ? Optional.of(queue.get(ended)) : Optional.empty();
  }

  /** Writes the ends of the runs for as long as they match the queue, and returns their number. */
  private int write(TaskRow head, Result report, List<Reported> runs, List<String> queue) {
    Optional<Bytes> input = Keys.soleInputOf(head);
    if (input.isEmpty()) {
      return 0;
    }
    Bytes present = input.get();
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.Store it && it.kind() == EntryKind.NEXT_KEY_STATE) {
        present = it.value();
      }
    }
    WorkerId worker = head.record().award().orElseThrow().worker();
    int ended = 0;
    for (long room = state.bounds().entryBytes();
        ended < Math.min(runs.size(), queue.size());
        ended++) {
      Reported run = runs.get(ended);
      Optional<TaskRow> task =
          follower(head, queue.get(ended))
              .filter(it -> BatchedTask.ticketOf(it.record()).equals(run.ticket()));
      room -= run.result().length() + run.next().orElse(present).length();
      if (task.isEmpty() || room < 0 || LargeValue.isNeededFor(run.result())) {
        break;
      }
      end(task.get(), worker, present, run);
      present = run.next().orElse(present);
    }
    return ended;
  }

  private static List<Reported> runsIn(Result report) {
    List<Reported> runs = new ArrayList<>();
    Map<String, Bytes> states = new LinkedHashMap<>();
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.Store it && runs.size() < MAX_TASKS) {
        EntryKind kind = it.kind();
        if (kind == EntryKind.BATCH_STATE) {
          states.put(kind.subjectOf(it.name()), it.value());
        } else if (kind == EntryKind.BATCH_RESULT) {
          String ticket = kind.subjectOf(it.name());
          runs.add(new Reported(ticket, Optional.ofNullable(states.get(ticket)), it.value()));
        }
      }
    }
    return runs;
  }

  private void end(TaskRow task, WorkerId worker, Bytes seen, Reported run) {
    long bytes = (long) run.result().length() + seen.length() + run.next().orElse(seen).length();
    // The change also gives the key to the next task.
    Draft draft = drafts.latestWithParent(task, task.weight() + bytes);
    draft.entry.add(
        new Change.EndInBatch(
            task.id(),
            task.record().order(),
            worker,
            LargeValue.of(seen),
            run.next(),
            run.result()));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        long now = state.stamp().wall();
        listener.ended(task.record(), new End(Status.COMPLETED, run.result(), now, now), true);
      }
    });
  }
}
