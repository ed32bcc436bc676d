package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.ledger.Attempts;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Queueing;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Draws the plans of tasks from the features of the seed. A task waits only for tasks with a lower
 * number in their id and for its earlier siblings, so no tasks wait in a cycle.
 */
final class Plans {
  static final List<String> GROUPS = List.of("g1", "g2");
  static final String ORPHAN_GROUP = "orphans";
  static final List<Limit> LIMITS = List.of(new Limit("one", 1, 0), new Limit("two", 2, 0));
  static final Limit RATE = new Limit("rate", 2, 300);

  private final World world;
  private final SeededRandom draws;
  private final List<Plan> all = new ArrayList<>();

  Plans(World world) {
    this.world = world;
    this.draws = world.draws;
  }

  static String rootId(int root) {
    return "t" + root;
  }

  Plan of(Bytes payload) {
    return all.get(Plan.numberIn(payload));
  }

  /** Draws a task that a caller submits. */
  Plan root(int root) {
    List<String> after = new ArrayList<>();
    if (root > 0 && world.chance(Feature.PREDECESSORS, 45)) {
      for (int left = 1 + draws.below(3); left > 0; left--) {
        after.add(rootId(root - 1 - draws.below(Math.min(root, 4))));
      }
    }
    return workflow(root, 0, after);
  }

  /** Draws a task without steps that waits for others. */
  Plan successor(int root, List<String> after) {
    Plan plan = add(root, 0);
    plan.spec = spec(plan, kind(), after);
    return plan;
  }

  /** Draws a task with many children, which are slow enough for a cancel to reach them. */
  Plan parentOfMany(int root) {
    Plan plan = successor(root, List.of());
    Plan.Verb verb = draws.chance(50) ? Plan.Verb.RUN_CHILDREN : Plan.Verb.START_CHILDREN;
    plan.actions.add(new Plan.Action(verb, 7 + draws.below(12)));
    plan.actions.add(new Plan.Action(Plan.Verb.SLEEP, draws.below(300)));
    plan.continuations = world.chance(Feature.CONTINUATIONS, 70) ? 2 : 0;
    return plan;
  }

  /**
   * Draws a child.
   *
   * @param sibling the id of the child that was started before it
   * @param isOneOfMany whether the child has no steps, and starts late
   */
  Plan child(Plan parent, Optional<String> sibling, boolean isOneOfMany) {
    List<String> after = new ArrayList<>();
    if (world.chance(Feature.PREDECESSORS, 45)) {
      sibling.ifPresent(after::add);
      String earlier = rootId(parent.root - 1 - draws.below(3));
      if (draws.chance(40) && world.model.find(earlier).isPresent()) {
        after.add(earlier);
      }
    }
    Plan plan;
    if (isOneOfMany) {
      plan = add(parent.root, parent.depth + 1);
      plan.spec = spec(plan, kind(), after, world.trueTime() + draws.below(1_500));
    } else {
      plan = workflow(parent.root, parent.depth + 1, after);
    }
    plan.isDetached = draws.chance(20);
    return plan;
  }

  Plan failingOnce(int root, long runMillis) {
    Plan plan = plain(add(root, 0), Plan.WORK, Optional.empty(), "");
    plan.flaw = Plan.Flaw.FAILS_PERMANENTLY_ONCE;
    plan.runMillis = runMillis;
    return plan;
  }

  Plan notification(Plan parent) {
    return plain(add(parent.root, parent.depth + 2), Plan.NOTIFY, Optional.empty(), "");
  }

  Plan orphan() {
    return plain(add(0, 0), Plan.ORPHAN, limit(80), ORPHAN_GROUP);
  }

  /** Draws a workflow that continues as new until it is cancelled. */
  Plan loop(Optional<Limit> limit) {
    Plan plan = plain(add(0, 0), Plan.WORK, limit, "");
    plan.continuations = Plan.ENDLESS;
    plan.runMillis = 200L * world.scenario.slots();
    return plan;
  }

  private static Plan plain(Plan plan, String kind, Optional<Limit> limit, String group) {
    plan.spec =
        new TaskSpec(
            new Requirement(kind, Set.of(), Way.AUCTION).toBytes(),
            0,
            0,
            0,
            Long.MAX_VALUE,
            Predecessors.NONE,
            limit,
            Optional.of(group).filter(it -> !it.isEmpty()));
    return plan;
  }

  private Plan add(int root, int depth) {
    Plan plan = new Plan(all.size(), root, depth);
    all.add(plan);
    plan.paddingBytes = size();
    plan.resultBytes = size();
    plan.runMillis = draws.chance(10) ? draws.below(500) : draws.below(20);
    return plan;
  }

  private int size() {
    return world.chance(Feature.LARGE_VALUES, 40) ? 100 + draws.below(1_500) : draws.below(30);
  }

  private Plan workflow(int root, int depth, List<String> after) {
    Plan plan = add(root, depth);
    plan.flaw = flaw();
    plan.spec = spec(plan, kind(), after);
    plan.catchesFailures = draws.chance(60);
    plan.continuations = depth == 0 && world.chance(Feature.CONTINUATIONS, 30) ? 2 : 0;
    for (int left = draws.below(depth == 0 ? 7 : 3); left > 0; left--) {
      action(depth).ifPresent(plan.actions::add);
    }
    return plan;
  }

  private Optional<Plan.Action> action(int depth) {
    Plan.Verb verb = draws.pick(List.of(Plan.Verb.values()));
    Feature needed =
        switch (verb) {
          case STEP, PARALLEL_STEPS, PUBLISH -> Feature.STEPS;
          case RETRIED_STEP, SLEEP -> Feature.TIMERS;
          case TAKE_SIGNAL -> Feature.SIGNALS;
          case START_CHILDREN, RUN_CHILDREN -> Feature.CHILDREN;
        };
    int amount =
        switch (verb) {
          case STEP, PUBLISH -> size();
          case PARALLEL_STEPS -> 2 + draws.below(6);
          case RETRIED_STEP, SLEEP -> draws.below(300);
          case TAKE_SIGNAL -> draws.chance(60) ? 0 : 1 + draws.below(300);
          case START_CHILDREN, RUN_CHILDREN -> 1 + draws.below(2);
        };
    int percent = needed == Feature.CHILDREN ? 60 - 30 * depth : 100;
    return Optional.of(new Plan.Action(verb, amount)).filter(any -> world.chance(needed, percent));
  }

  private Plan.Flaw flaw() {
    if (world.chance(Feature.FAILURES, 35)) {
      return draws.chance(50) ? Plan.Flaw.FAILS_SOMETIMES : Plan.Flaw.FAILS_PERMANENTLY_ONCE;
    } else if (world.chance(Feature.TIMEOUTS, 25)) {
      return Plan.Flaw.HANGS;
    } else if (world.chance(Feature.WRONG_VERSIONS, 25)) {
      return draws.chance(75) ? Plan.Flaw.UNFIT_WORKER : Plan.Flaw.UNFIT_CODE;
    }
    return Plan.Flaw.NONE;
  }

  private String kind() {
    if (world.chance(Feature.PROGRAMS, 35)) {
      return Plan.OUTSIDE;
    }
    return draws.chance(70) ? Plan.WORK : Plan.OTHER;
  }

  private Optional<Limit> limit(int percent) {
    if (world.chance(Feature.LIMITS, percent)) {
      return Optional.of(draws.pick(LIMITS));
    }
    return Optional.of(RATE).filter(any -> world.chance(Feature.RATES, percent));
  }

  private TaskSpec spec(Plan plan, String kind, List<String> after) {
    long notBefore = world.chance(Feature.TIMES, 20) ? world.trueTime() + draws.below(1_000) : 0;
    return spec(plan, kind, after, notBefore);
  }

  private TaskSpec spec(Plan plan, String kind, List<String> after, long notBefore) {
    Way way = draws.chance(70) ? Way.AUCTION : draws.pick(List.of(Way.values()));
    Optional<Backoff> backoff =
        Optional.of(new Backoff(Duration.ofMillis(5), Duration.ofMillis(50)))
            .filter(any -> draws.chance(20));
    return new TaskSpec(
        new Requirement(kind, Set.of(), way).toBytes(),
        world.chance(Feature.PRIORITIES, 70) ? draws.below(12) : 0,
        new Attempts(draws.below(3), plan.flaw == Plan.Flaw.HANGS ? 200 : 0, backoff),
        notBefore,
        world.chance(Feature.TIMES, 25) ? world.trueTime() + draws.below(1_500) : Long.MAX_VALUE,
        new Predecessors(after, draws.chance(25)),
        limit(35),
        Optional.of(draws.pick(GROUPS)).filter(any -> world.chance(Feature.GROUPS, 50)),
        Bytes.EMPTY,
        Queueing.NONE);
  }
}
