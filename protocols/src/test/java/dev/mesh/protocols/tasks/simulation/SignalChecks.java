package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Follows the signals of one ledger in the {@link Model}, and the tasks that signals start. */
final class SignalChecks {
  private final World world;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;

  /** The completed tasks whose next tasks may not have started yet. */
  private final List<ModelTask> due = new ArrayList<>();

  SignalChecks(World world, SimulatedLedger ledger, TaskChecks tasks) {
    this.world = world;
    this.ledger = ledger;
    this.tasks = tasks;
  }

  private static ModelTask.Signal signalOf(HistoryEntry entry, Optional<String> id) {
    return new ModelTask.Signal(entry.name().split(":", 2)[1], id, entry.result());
  }

  /** Returns the signal that makes another one a repetition. */
  private static Optional<ModelTask.Signal> findSame(ModelTask task, ModelTask.Signal signal) {
    return (signal.id().isPresent() ? task.received : task.generation.signals)
        .stream()
            .filter(it -> it.name().equals(signal.name()))
            .filter(it -> signal.id().isEmpty() || it.id().equals(signal.id()))
            .findFirst();
  }

  void signalled(ModelTask task, HistoryEntry entry, Optional<String> id, Verdict verdict) {
    ModelTask.Signal signal = signalOf(entry, id);
    Optional<ModelTask.Signal> same = findSame(task, signal);
    if (same.isPresent()) {
      world.coverage.add(Situation.REPEATED_SIGNAL);
      boolean isEqual = same.get().value().equals(signal.value());
      assertEquals(isEqual ? Verdict.EXISTS : Verdict.CONFLICT, verdict, task::toString);
    } else if (verdict == Verdict.DONE) {
      queue(task, signal);
    } else {
      world.coverage.add(Situation.FULL_SIGNALS);
      assertEquals(Verdict.TOO_MANY, verdict, task::toString);
      assertTrue(mayLackRoom(task, entry), () -> task + " has room for a signal that is refused");
    }
  }

  private void queue(ModelTask task, ModelTask.Signal signal) {
    world.values.used(signal.value());
    task.received.add(signal);
    task.generation.signals.add(signal);
  }

  private boolean mayLackRoom(ModelTask task, HistoryEntry signal) {
    LedgerBounds bounds = world.scenario.bounds();
    int bytes =
        task.received.stream().mapToInt(it -> 50 + world.scenario.roomFor(it.value())).sum();
    return 2 * task.received.size() + 2 > bounds.historyEntries()
        || bytes + 50 + signal.name().length() + world.scenario.roomFor(signal.result())
            > bounds.historyBytes()
        || (world.scenario.hasFewLargeBytes() && world.values.largeBytes(signal.result()) > 0);
  }

  void signalledOrStarted(
      String id, TaskContent content, HistoryEntry entry, String signalId, Verdict verdict) {
    ModelTask.Signal signal = signalOf(entry, Optional.of(signalId));
    Optional<ModelTask> old = world.model.find(id);
    boolean isRepeated = old.flatMap(it -> findSame(it, signal)).isPresent();
    if (!isRepeated
        && verdict != Verdict.DONE
        && old.flatMap(this::cleanupOf).flatMap(it -> findSame(it, signal)).isPresent()) {
      return;
    }
    if (old.filter(it -> it.isOpen() && (isRepeated || it.kind.equals(content.readKind())))
        .isPresent()) {
      // Only a start is reported as done.
      boolean isQueued = verdict == Verdict.EXISTS && !isRepeated;
      assertNotEquals(Verdict.DONE, verdict, id);
      signalled(old.get(), entry, signal.id(), isQueued ? Verdict.DONE : verdict);
      boolean waits =
          verdict == Verdict.EXISTS
              && old.get().kind.equals(content.readKind())
              && untakenOf(old.get()).contains(signal)
              && !old.get().starting.contains(signal);
      if (waits && ledger.isAtLevel3()) {
        old.get().starting.add(signal);
        old.get().next = content;
        world.values.used(content.payload());
      }
    } else if (verdict == Verdict.DONE) {
      assertFalse(
          isRepeated && isWhole(old.get()) && !unusedOf(old.get()).contains(signal),
          () -> "a repeated signal starts " + id);
      start(id, content, old, List.of(signal));
    } else if (verdict != Verdict.STALE) {
      boolean wasDropped =
          world.model.withId(id).stream()
              .anyMatch(it -> it.isDropped && findSame(it, signal).isPresent());
      assertTrue(isRepeated || wasDropped, () -> old + " gets a signal");
      assertFalse(
          old.get().end.status == Status.COMPLETED
              && isWhole(old.get())
              && !isDue(id)
              && unusedOf(old.get()).contains(signal),
          () -> old + " swallows a signal that it has not taken");
      world.coverage.add(Situation.REPEATED_START_AFTER_END);
    } else {
      assertTrue(mayObstructStart(id), () -> "a signal does not start " + id);
    }
  }

  /** Returns whether the ledger must still have the whole record of an ended task. */
  private boolean isWhole(ModelTask ended) {
    return ended.hasEndedAtLevel2 && !ledger.checks.retentions.mayBeGone(ended);
  }

  /** Returns whether an earlier task with an id is in the way, or what its end has left to do. */
  private boolean mayObstructStart(String id) {
    return Stream.of(id, id + ":cleanup", id + ":" + Plan.NOTIFY)
        .anyMatch(it -> !world.model.withId(it).isEmpty());
  }

  /** Follows a start under an id that an ended task may have. Only a signal continues its text. */
  void start(
      String id, TaskContent content, Optional<ModelTask> old, List<ModelTask.Signal> first) {
    assertFalse(
        !first.isEmpty() && old.filter(ModelTask::isFailed).isPresent(),
        () -> "a signal replaces " + old);
    boolean isWhole = old.filter(this::isWhole).isPresent();
    old.flatMap(this::cleanupOf)
        .filter(it -> ledger.isAtLevel4() && !it.isDeleted)
        .ifPresent(it -> it.cleansUpAfter.stream.replies.addAll(it.stream.replies));
    if (ledger.isAtLevel3() && old.isPresent()) {
      ledger.checks.earlier.movedAside(id);
    } else {
      world.model.delete(id);
    }
    ModelTask task = tasks.accept(id, content);
    old.ifPresent(ended -> {
      world.coverage.add(Situation.START_AFTER_END);
      // Only the ledger knows which ids it still had of a task that it need not keep.
      Stream.concat(
              ended.received.stream(),
              cleanupOf(ended).stream().flatMap(it -> it.received.stream()))
          .distinct()
          .filter(it ->
              it.id().isPresent()
                  && first.stream()
                      .noneMatch(own -> it.id().equals(own.id()) && it.name().equals(own.name())))
          .filter(it ->
              (isWhole && ended.received.contains(it) && !unusedOf(ended).contains(it))
                  || ledger.knowsSignal(id, "sent:" + it.name() + ":" + it.id().get()))
          .forEach(task.received::add);
      if (isWhole) {
        task.requests.putAll(ended.requests);
      }
      if (first.isEmpty()) {
        task.stream.replies.addAll(ended.stream.replies);
        return;
      }
      task.stream = ended.stream;
      task.stream.startAfresh(
          ended.award == null ? 0 : ended.award.token,
          ended.award != null && ledger.hasRulesOf05(ended));
    });
    first.forEach(it -> queue(task, it));
    if (ledger.isAtLevel3()) {
      task.starting.addAll(first);
      task.first.addAll(first);
      task.next = content;
    }
  }

  /** A copy knows only the ids in its history, and passes no signal on. */
  void copied(ModelTask original, ModelTask copy) {
    original.received.stream()
        .filter(it ->
            it.id().isEmpty()
                || ledger.knowsSignal(copy.id, "sent:" + it.name() + ":" + it.id().get()))
        .forEach(copy.received::add);
  }

  private Optional<ModelTask> cleanupOf(ModelTask task) {
    return world
        .model
        .latest(task.id + ":cleanup")
        .filter(it -> ledger.isAtLevel3() && it.cleansUpAfter == task);
  }

  // ---- signals that a completed task has left

  private static List<ModelTask.Signal> untakenOf(ModelTask task) {
    return task.generation.signalEntries().entrySet().stream()
        .filter(it -> !task.generation.stored.containsKey("taken:" + it.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Returns the untaken signals, except for the one that has started the task. */
  private List<ModelTask.Signal> unusedOf(ModelTask task) {
    Optional<ModelTask.Signal> oldest = oldestFirstOf(task);
    return untakenOf(task).stream()
        .filter(it -> ledger.hasRulesOf05(task) && !oldest.equals(Optional.of(it)))
        .toList();
  }

  private static Optional<ModelTask.Signal> oldestFirstOf(ModelTask task) {
    return task.generation.signals.stream().filter(task.first::contains).findFirst();
  }

  private static List<ModelTask.Signal> leftBy(ModelTask task) {
    List<ModelTask.Signal> untaken = untakenOf(task);
    boolean hasAdvanced =
        task.generation.signals.stream()
            .anyMatch(it -> task.first.contains(it) && !untaken.contains(it));
    return untaken.stream()
        .filter(task.starting::contains)
        .filter(it -> hasAdvanced || !oldestFirstOf(task).equals(Optional.of(it)))
        .toList();
  }

  /** The next task starts at once, unless successors or children have yet to hear of the end. */
  void completed(ModelTask task) {
    if (leftBy(task).isEmpty()) {
      return;
    } else if (!ledger.hasRulesOf05(task)) {
      world.coverage.add(Situation.SIGNAL_LEFT_AS_IN_04);
      return;
    }
    due.add(task);
    if (task.children.isEmpty()
        && world.model.all.stream().noneMatch(it -> it.spec.after().tasks().contains(task.id))) {
      startNext(task);
    }
  }

  private void startNext(ModelTask task) {
    due.remove(task);
    world.coverage.add(Situation.SIGNAL_PASSED_ON);
    TaskSpec next = task.next.readSpec();
    boolean isLate = next.deadline() <= ledger.checks.stamp.wall();
    start(
        task.id,
        isLate ? task.next.with(next.withoutDeadline()) : task.next,
        Optional.of(task),
        leftBy(task));
  }

  boolean isDue(String id) {
    return due.stream().anyMatch(it -> it.id.equals(id));
  }

  /** Follows a start that the verdict on a later change of the same entry shows. */
  void before(Change change, Verdict verdict) {
    List.copyOf(due).stream()
        .filter(it ->
            it.id.equals(change.task())
                && verdict != Verdict.STALE
                && verdict != Verdict.ENDED
                && hasNext(it))
        .forEach(this::startNext);
  }

  void endEntry() {
    List.copyOf(due).stream().filter(this::hasNext).forEach(this::startNext);
    due.forEach(it -> assertTrue(ledger.isAboutToStart(it.id), () -> it + " loses its signals"));
  }

  private boolean hasNext(ModelTask task) {
    return ledger
        .find(task.id)
        .orElseThrow()
        .end()
        .filter(it -> it.output().equals(task.end.output))
        .isEmpty();
  }

  void takeOver(SignalChecks old) {
    old.due.stream().filter(it -> ledger.id.keeps(it.id)).forEach(due::add);
  }
}
