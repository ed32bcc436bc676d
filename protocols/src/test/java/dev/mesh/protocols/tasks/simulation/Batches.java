package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.messages.BatchedTask;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs the batches of keys as a worker does, and checks each run that a ledger accepts. */
final class Batches {
  /** A run in a batch, with the state that it has seen and the one that it has set. */
  private record Run(String id, Plan plan, Bytes seen, Optional<Bytes> next) {}

  private final World world;

  /** The runs by their results, which all differ. */
  private final Map<Bytes, Run> runs = new HashMap<>();

  /** Cancels a task, as an operator does. */
  Consumer<String> cancel = id -> {};

  Batches(World world) {
    this.world = world;
  }

  /** Returns whether the workers of this seed take batches. */
  boolean areDrawn() {
    return world.scenario.has(Feature.KEYS)
        && world.scenario.highestLevel() >= Build.LEVEL_3
        && world.scenario.faultMillis() % 3 != 0;
  }

  /** Returns the requests that go with the result of a head, which has left this state. */
  List<StepCommand> run(AwardedTask head, Bytes first) {
    if (!areDrawn() || !world.ledgerOf(head.id()).isAtLevel3() || world.draws.chance(5)) {
      return List.of();
    }
    List<StepCommand> requests = new ArrayList<>();
    requests.add(new StepCommand.Store("note:batch", Bytes.EMPTY));
    Bytes state = first;
    for (BatchedTask task : head.batch()) {
      assertEquals(head.content().readKind(), task.content().readKind());
      Plan plan = world.plans.of(task.content().payload()).orElseThrow();
      if (!plan.actions.isEmpty() || plan.continuations > 0 || plan.flaw != Plan.Flaw.NONE) {
        break;
      }
      Bytes result = Bytes.utf8(plan.number + "@" + head.token() + "/" + runs.size());
      Optional<Bytes> next = world.maybe(70, world.draws.chance(10) ? Bytes.EMPTY : result);
      runs.put(result, new Run(task.id(), plan, state, next));
      next.ifPresent(
          it -> requests.add(new StepCommand.Store("note:batch:key:" + task.ticket(), it)));
      requests.add(new StepCommand.Store("note:batch:result:" + task.ticket(), result));
      state = next.orElse(state);
      if (world.hasFaults() && world.draws.chance(20)) {
        cancel.accept(task.id()); // it races with the report
      }
    }
    return requests;
  }

  /** Checks that a task ends as it would in a run of its own. */
  void check(ModelTask task, Change.EndInBatch end) {
    Run run = runs.remove(end.result());
    assertNotNull(run, () -> task + " ends without a run");
    assertEquals(run.id(), task.id);
    assertSame(run.plan(), task.plan, () -> task + " gets the result of another task");
    assertEquals(run.next(), end.next());
    assertEquals(
        world.keys.stateOf(task.key().orElseThrow()),
        run.seen(),
        () -> task + " has seen another state");
    assertNull(task.award, () -> task + " has had a run of its own");
    assertTrue(task.generation.signals.isEmpty(), () -> task + " has missed a signal");
    assertTrue(task.limits().isEmpty() && task.spec.tenant().isEmpty(), task::toString);
  }
}
