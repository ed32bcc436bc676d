package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that a task, its clean-up and its notification stay readable under other ids when a later
 * task or run takes their id.
 */
final class EarlierChecks {
  private final World world;
  private final SimulatedLedger ledger;

  EarlierChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.ledger = ledger;
  }

  private Stream<ModelTask> companionsOf(String id) {
    return Stream.of(id + ":cleanup", id + ":" + Plan.NOTIFY)
        .flatMap(it -> world.model.find(it).stream())
        .filter(it -> !it.isOpen());
  }

  /** Follows the start of a next task. A notification that is under way stays. */
  void movedAside(String id) {
    Stream.concat(
            world.model.find(id).stream(),
            companionsOf(id).filter(it -> ledger.find(it.id).isEmpty()))
        .toList()
        .forEach(old -> {
          assertFalse(old.isOpen(), () -> old + " is moved");
          kept(old, old.tags, true);
          old.isDeleted = true;
        });
  }

  /** Follows a rerun, before the task changes. The discarded run has no tags. */
  void discardedRun(ModelTask task) {
    if (task.award != null) {
      companionsOf(task.id).toList().forEach(it -> kept(it, it.tags, false));
      kept(task, Map.of(), true);
    }
  }

  private void kept(ModelTask old, Map<String, String> tags, boolean isPromised) {
    Optional<TaskRecord> kept =
        ledger.findEarlier(old.id).stream()
            .filter(it ->
                it.submittedAt() == old.submittedAt
                    && world
                        .model
                        .latest(it.id())
                        .filter(known -> known.submittedAt == old.submittedAt && !known.isDropped)
                        .isEmpty())
            .findFirst();
    assertTrue(
        kept.isPresent() || !isPromised || ledger.checks.retentions.mayBeGone(old),
        () -> old + " is erased");
    kept.ifPresent(it -> {
      world.coverage.add(Situation.EARLIER_TASK);
      ModelTask moved = new ModelTask(it.id(), old.plan, old.content, old.acceptedAt);
      moved.end =
          old.isOpen() || old.end.status == Status.FAILED
              ? new ModelTask.Ending(Status.CANCELLED, Bytes.EMPTY)
              : old.end;
      assertEquals(moved.end.status, it.end().orElseThrow().status());
      assertEquals(moved.end.output, it.end().orElseThrow().output());
      moved.tags.clear();
      moved.tags.putAll(tags);
      moved.state = old.state;
      moved.submittedAt = old.submittedAt;
      moved.isUngrouped = it.content().readGroup().isEmpty();
      ledger.checks.retentions.moved(old, moved);
      world.model.addEarlier(moved);
    });
  }
}
