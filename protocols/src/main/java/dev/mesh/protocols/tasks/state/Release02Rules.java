package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Failures;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Release02;
import java.util.List;
import java.util.Optional;

/**
 * The rules for the changes of release 0.2 (data format 4), where they differ from {@link
 * LedgerRules}. Its entries have no stamp. Replicas migrate at different indexes, so such an entry
 * must not change what a migration cannot know.
 */
final class Release02Rules {
  private final LedgerState state;
  private final StoredTasks tasks;
  private final CurrentEntry entry;
  private final LedgerRules today;

  Release02Rules(LedgerState state, LedgerRules today) {
    this.state = state;
    this.tasks = state.tasks;
    this.entry = state.entry;
    this.today = today;
  }

  RuleTable table() {
    return today
        .table()
        .on(Change.Submit.class, it -> today.submit(it, this::awarded))
        .on(Change.Award.class, this::award)
        .on(Change.End.class, this::end)
        .on(Change.Retry.class, this::retry)
        .on(Change.GiveBack.class, this::giveBack)
        .on(Change.Release02Step.class, this::step)
        .on(Change.Suspend.class, it -> today.suspend(it, task -> task))
        .on(Change.Signal.class, this::signal)
        .on(Change.Release02Reopen.class, this::reopen)
        .always(Change.Forget.class, this::forget);
  }

  private TaskRow awarded(TaskRow task, WorkerId winner) {
    return task.with(task.record().awardedInFormat4(winner, ++state.token, entry.wall()));
  }

  /** Awards any open task, because only the leader knew what a task waits for. */
  private Verdict award(Change.Award change) {
    Optional<TaskRow> task = tasks.open(change.id());
    task.ifPresent(it -> today.hold(it, awarded(it, change.winner())));
    return Verdict.doneIf(task.isPresent());
  }

  private Verdict end(Change.End change) {
    Optional<TaskRow> task = today.ending(change);
    task.ifPresent(it -> end(it, change.end()));
    return Verdict.doneIf(task.isPresent());
  }

  /** Only a failed task kept its payload, and pages were closed accordingly. */
  private void end(TaskRow task, End end) {
    TaskRecord ended = Release02.unmarked(task.record()).ended(end, state.bounds);
    today.close(task, task, ended.isFailedOrStuck() ? ended : ended.withoutPayload(), end);
  }

  private Verdict retry(Change.Retry change) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        it -> waiting(it, Award.State.FAILED, 0, change.notBefore(), change.error()));
  }

  private Verdict giveBack(Change.GiveBack change) {
    return tasks.change(
        today.heldUnder(change.id(), change.token()),
        it -> waiting(it, Award.State.RETURNED, change.lost() ? 1 : 0, 0, change.why()));
  }

  private TaskRow waiting(TaskRow task, Award.State how, int losses, long notBefore, String why) {
    TaskRecord record = task.record();
    Note note = record.award().orElseThrow().note(entry.wall(), why);
    int failures = how == Award.State.FAILED ? 1 : 0;
    return task.with(
        record.waiting(how, record.tries().withInFormat4(failures, losses, notBefore, note)));
  }

  private Verdict step(Change.Release02Step change) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        task -> task.with(task.record().stepped(change.step())));
  }

  private Verdict signal(Change.Signal change) {
    return tasks
        .open(change.id())
        .map(task -> state.release02.signal(task, change.signal()))
        .orElse(Verdict.STALE);
  }

  /** A failed task was on a page, so its retry carries its record. */
  private Verdict reopen(Change.Release02Reopen change) {
    String id = change.id();
    Optional<TaskRow> failed = tasks.find(id);
    if (failed.filter(it -> it.record().isOpen()).isPresent()) {
      return Verdict.EXISTS;
    } else if (failed.isEmpty()
        && (state.ended.pageOf(id) == EndedTasks.UNKNOWN || state.ended.hasCompleted(id))) {
      return Verdict.STALE;
    }
    TaskRecord again =
        change
            .record()
            .reopened(state.order++, entry.wall())
            .waiting(Award.State.FAILED, Tries.NONE);
    today.reopen(failed, failed.orElseGet(() -> TaskRow.of(change.record(), 0)), again);
    return Verdict.DONE;
  }

  /** The failed tasks of a page go with it. */
  private void forget(Change.Forget change) {
    new RetentionRules(state).forget(change);
    List<Failures.Failure> old;
    do {
      old =
          state.failures.oldest(state.bounds.lot()).stream()
              .filter(it -> it.page() < change.firstKept())
              .toList();
      old.forEach(
          it -> new RetentionRules(state).dropFailed(new Change.DropFailed(it.id(), it.order())));
    } while (old.size() == state.bounds.lot());
  }
}
