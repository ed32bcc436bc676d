package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Optional;
import java.util.stream.Stream;

/** Follows the signals of one ledger in the {@link Model}, and the tasks that signals start. */
final class SignalChecks {
  private final World world;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;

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
    if (old.filter(it -> it.isOpen() && (isRepeated || it.kind.equals(content.readKind())))
        .isPresent()) {
      // Only a start is reported as done.
      boolean isQueued = verdict == Verdict.EXISTS && !isRepeated;
      assertNotEquals(Verdict.DONE, verdict, id);
      signalled(old.get(), entry, signal.id(), isQueued ? Verdict.DONE : verdict);
    } else if (verdict == Verdict.DONE) {
      assertFalse(isRepeated && isWhole(old.get()), () -> "a repeated signal starts " + id);
      queue(start(id, content, old, signal), signal);
    } else if (verdict != Verdict.STALE) {
      assertTrue(isRepeated, () -> old + " gets a signal");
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

  private ModelTask start(
      String id, TaskContent content, Optional<ModelTask> old, ModelTask.Signal first) {
    assertFalse(old.filter(ModelTask::isFailed).isPresent(), () -> "a signal replaces " + old);
    boolean isWhole = old.filter(this::isWhole).isPresent();
    world.model.delete(id);
    ModelTask task = tasks.accept(id, content);
    old.ifPresent(
        ended -> {
          world.coverage.add(Situation.START_AFTER_END);
          // Only the ledger knows which ids it still had of a task that it need not keep.
          History history = ledger.find(id).orElseThrow().history();
          ended.received.stream()
              .filter(
                  it ->
                      it.id().isPresent()
                          && !(it.id().equals(first.id()) && it.name().equals(first.name())))
              .filter(it -> isWhole || history.has("sent:" + it.name() + ":" + it.id().get()))
              .forEach(task.received::add);
          task.stream = ended.stream;
          task.stream.startAfresh(
              ended.award == null ? 0 : ended.award.token,
              ended.award != null && ledger.isAtLevel3());
        });
    return task;
  }
}
