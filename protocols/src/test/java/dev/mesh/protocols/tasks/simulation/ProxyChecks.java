package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Follows the children with keys. Such a child lives in the ledger of its key. Its parent has a
 * proxy in its place, which names the child, passes a cancel on, and ends as the child does.
 */
final class ProxyChecks {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;

  ProxyChecks(World world, SimulatedLedger ledger, TaskChecks tasks) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.tasks = tasks;
  }

  /** Returns whether a child with a key has predecessors, or needs a key of its ancestors. */
  boolean isImpossible(ModelTask parent, StepCommand.StartChild command) {
    TaskSpec spec = command.content().readSpec();
    if (spec.serial().isEmpty()) {
      return false;
    }
    boolean needsHeldKey =
        !command.isDetached() && keysHeldFor(parent).contains(spec.serial().get().key());
    world.coverage.addIf(needsHeldKey, Situation.CHILD_WITH_KEY_OF_ANCESTOR);
    return (needsHeldKey && !ledger.isAtLevel3()) || !spec.after().isEmpty();
  }

  /** Returns the keys of a task, and of the ancestors that wait for it, also in their clean-ups. */
  private List<String> keysHeldFor(ModelTask task) {
    if (task.spec.serial().isPresent()) {
      Serial serial = task.spec.serial().get();
      return Stream.concat(serial.heldKeys().stream(), Stream.of(serial.key())).toList();
    }
    boolean isAwaited =
        task.parent != null
            && !task.plan.isDetached
            && (task.parent.isOpen() || isCleaningUp(task.parent));
    return isAwaited ? keysHeldFor(task.parent) : List.of();
  }

  private boolean isCleaningUp(ModelTask task) {
    return task.hasCleanup
        && model.find(task.id + ":cleanup").filter(ModelTask::isOpen).isPresent();
  }

  /** Notes which child a task names, if that task is a proxy. */
  void noteChildOf(TaskRecord found) {
    found
        .history()
        .find("call:")
        .ifPresent(call -> {
          ModelTask proxy = model.find(found.id()).orElseThrow();
          proxy.calledId = call.result().asUtf8();
          model.proxies.put(proxy.calledId, proxy);
        });
  }

  /** Adds a task that the ledger has started to the model, if a proxy has asked for that task. */
  Optional<ModelTask> acceptChild(TaskRecord found) {
    ModelTask proxy = model.proxies.get(found.id());
    if (proxy == null) {
      return Optional.empty();
    }
    ModelTask child = tasks.accept(found.id(), found.content());
    assertEquals(proxy.plan, child.plan, child::toString);
    child.proxy = proxy;
    child.queuedAt = ledger.checks.entryBeganAt;
    world.coverage.addIf(!ledger.id.keeps(proxy.id), Situation.KEYED_CHILD_IN_OTHER_LEDGER);
    return Optional.of(child);
  }

  /** Follows the leader's attempt to end a proxy. Returns the end if the child has had one. */
  Optional<End> stop(ModelTask proxy, Verdict verdict) {
    if (verdict == Verdict.STALE) {
      assertTrue(tasks.isCancelled(proxy), () -> proxy + " passes a cancel on without a cause");
      proxy.hasPassedCancelOn = true;
      return Optional.empty();
    }
    TaskRecord ended = ledger.find(proxy.id).orElseThrow();
    End end = ended.end().orElseThrow();
    Optional<ModelTask> child = model.latest(proxy.calledId);
    if (world.scenario.isOfLevel3()
        && child.filter(it -> it.isSuperseded).isPresent()
        && !hasNoChild(proxy, end)) {
      world.coverage.add(Situation.WINNER_OF_CHILD);
      assertTrue(
          ended.history().has("superseded:") || end.status() != Status.CANCELLED,
          () -> proxy + " does not name the winner");
    }
    // A cancel that the child has outrun must not reach the parent, which would compensate.
    boolean isOfChild =
        child.stream()
            .flatMap(it ->
                it.endOfCleanup == null
                    ? it.endings.stream()
                    : Stream.concat(
                        it.endings.stream().filter(one -> one.status == Status.FAILED),
                        Stream.of(it.endOfCleanup)))
            .anyMatch(it -> it.status == end.status() && it.output.equals(end.output()));
    assertTrue(
        isOfChild || hasNoChild(proxy, end),
        () -> "%s ends with %s, but its child is %s".formatted(proxy, end, child));
    child.filter(any -> isOfChild).ifPresent(world.keys::checkHasLetGo);
    return Optional.of(end);
  }

  /** Returns whether an end says truly that the key's ledger does not have the child. */
  private boolean hasNoChild(ModelTask proxy, End end) {
    String error = end.output().asUtf8();
    world.coverage.addIf(error.contains("tasks wait for the key"), Situation.CHILD_AT_FULL_KEY);
    boolean isUnknown = tasks.mayBeUnknown(proxy.calledId);
    return end.status() == Status.CANCELLED
        ? isUnknown && proxy.hasPassedCancelOn
        : isUnknown
            && (error.contains("tasks wait for the key") || error.contains("no longer kept"));
  }
}
