package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Draws the plans of tasks from the features of the seed. No tasks wait in a cycle that only a user
 * could end:
 *
 * <ul>
 *   <li>A task waits only for roots with a lower number, and for its earlier siblings.
 *   <li>Below level 3, which ends deadlocks: under a key, a child waits for no root, and nothing
 *       waits for a detached child. Either one may need that key.
 * </ul>
 */
final class Plans {
  static final String ORPHAN_GROUP = "orphans";

  final Specs specs;
  private final World world;
  private final SeededRandom draws;
  private final List<Plan> all = new ArrayList<>();

  /** The key of each root, which is part of its id. */
  private final List<Optional<String>> rootKeys = new ArrayList<>();

  Plans(World world) {
    this.world = world;
    this.draws = world.draws;
    this.specs = new Specs(world);
  }

  /** Returns the number of a new root, which is a task that a caller submits. */
  int nextRoot(int percentWithKey) {
    rootKeys.add(specs.key(percentWithKey));
    return rootKeys.size() - 1;
  }

  String rootId(int root) {
    return rootKeys.get(root).map(key -> key + "~").orElse("") + "t" + root;
  }

  /** Returns the plan that a payload names; empty for the payload of a discarded task. */
  Optional<Plan> of(Bytes payload) {
    String text = world.values.beginningOf(payload);
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(all.get(Integer.parseInt(text, 0, text.indexOf('/'), 10)));
  }

  Plan root(int root) {
    List<String> after = new ArrayList<>();
    if (root > 0 && world.chance(Feature.PREDECESSORS, 45)) {
      for (int left = 1 + draws.below(3); left > 0; left--) {
        after.add(rootId(root - 1 - draws.below(Math.min(root, 4))));
      }
    }
    return workflow(addRoot(root), after);
  }

  /** Draws a workflow that takes signals first, and that a signal can start. */
  Plan conversation(int root) {
    Plan plan = workflow(addRoot(root), List.of());
    for (int left = draws.below(4); left > 0; left--) {
      plan.actions.add(0, new Plan.Action(Plan.Verb.TAKE_SIGNAL, draws.chance(50) ? 0 : 200));
    }
    return plan;
  }

  /** Draws a task without steps that waits for others. */
  Plan successor(int root, List<String> after) {
    Plan plan = addRoot(root);
    plan.spec = specs.draw(plan, after);
    return plan;
  }

  /** Draws a task with the key of another one, which can mostly be in a batch with it. */
  Plan like(Plan first) {
    rootKeys.add(first.key);
    Plan plan = addRoot(rootKeys.size() - 1);
    if (draws.chance(8)) {
      workflow(plan, List.of());
    } else {
      plan.spec = specs.draw(plan, List.of());
    }
    plan.spec = specs.like(first.spec, plan.spec);
    return plan;
  }

  /** Draws a task without steps, predecessors and key. */
  Plan bystander() {
    Plan plan = add(0, 0);
    plan.spec = specs.draw(plan, List.of());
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
   * @param isAwaited whether the parent waits for the child's end
   * @param isOneOfMany whether the child has no steps, and starts late
   */
  Plan child(Plan parent, Optional<String> sibling, boolean isAwaited, boolean isOneOfMany) {
    Plan plan = add(parent.root, parent.depth + 1);
    plan.key = specs.key(45);
    plan.isUnderKey = parent.isUnderKey || plan.key.isPresent();
    boolean avoidsDeadlocks = parent.isUnderKey && !world.scenario.isOfLevel3();
    plan.isDetached = draws.chance(20) && !(avoidsDeadlocks && isAwaited);
    List<String> after = new ArrayList<>();
    if (world.chance(Feature.PREDECESSORS, plan.key.isPresent() ? 5 : 45)) {
      sibling.ifPresent(after::add);
      int earlier = parent.root - 1 - draws.below(3);
      if (earlier >= 0 && !avoidsDeadlocks && draws.chance(40)) {
        world.model.find(rootId(earlier)).ifPresent(it -> after.add(it.id));
      }
    }
    if (isOneOfMany) {
      plan.spec = specs.draw(plan, after, world.trueTime() + draws.below(1_500));
      return plan;
    }
    return workflow(plan, after);
  }

  Plan failingOnce(int root, long runMillis) {
    Plan plan = add(root, 0);
    plan.spec = specs.plain(Plan.WORK, List.of(), Optional.empty());
    plan.flaw = Plan.Flaw.FAILS_PERMANENTLY_ONCE;
    plan.runMillis = runMillis;
    return plan;
  }

  Plan notification(Plan parent) {
    Plan plan = add(parent.root, parent.depth + 2);
    plan.spec = specs.plain(Plan.NOTIFY, List.of(), Optional.empty());
    plan.firstPayload = plan.payload(0);
    return plan;
  }

  Plan orphan() {
    Plan plan = add(0, 0);
    plan.spec = specs.plain(Plan.ORPHAN, specs.limits(80), Optional.of(ORPHAN_GROUP));
    return plan;
  }

  /** Draws a workflow that continues as new until it is cancelled. */
  Plan loop(List<Limit> limits) {
    Plan plan = add(0, 0);
    plan.spec = specs.plain(Plan.WORK, limits, Optional.empty());
    plan.continuations = Plan.ENDLESS;
    plan.runMillis = 200L * world.scenario.slots();
    return plan;
  }

  private Plan addRoot(int root) {
    Plan plan = add(root, 0);
    plan.key = rootKeys.get(root);
    plan.isUnderKey = plan.key.isPresent();
    return plan;
  }

  private Plan add(int root, int depth) {
    Plan plan = new Plan(all.size(), root, depth);
    all.add(plan);
    plan.paddingBytes = size();
    plan.resultBytes = size();
    plan.runMillis = draws.chance(10) ? draws.below(500) : draws.below(20);
    plan.firstPayload = world.values.inlineOrLarge(plan.payload(0));
    return plan;
  }

  private int size() {
    return world.chance(Feature.LONG_VALUES, 40) ? 100 + draws.below(1_500) : draws.below(30);
  }

  private Plan workflow(Plan plan, List<String> after) {
    plan.flaw = flaw();
    plan.spec = specs.draw(plan, after);
    plan.catchesFailures = draws.chance(60);
    plan.streams = world.chance(Feature.STREAMS, 70);
    plan.replies = world.chance(Feature.REQUESTS, 80);
    plan.continuations =
        plan.depth <= 1 && world.chance(Feature.CONTINUATIONS, 30) ? 2 - plan.depth : 0;
    for (int left = draws.below(plan.depth == 0 ? 9 : 4); left > 0; left--) {
      action(plan.depth).ifPresent(plan.actions::add);
    }
    return plan;
  }

  private Optional<Plan.Action> action(int depth) {
    Plan.Verb verb = draws.pick(List.of(Plan.Verb.values()));
    Feature needed =
        switch (verb) {
          case STEP, PARALLEL_STEPS, PUBLISH -> Feature.STEPS;
          case EMIT -> Feature.STREAMS;
          case TAG -> Feature.TAGS;
          case RETRIED_STEP, SLEEP -> Feature.TIMERS;
          case TAKE_SIGNAL -> Feature.SIGNALS;
          case START_CHILDREN, RUN_CHILDREN -> Feature.CHILDREN;
        };
    int amount =
        switch (verb) {
          case STEP, PUBLISH -> size();
          case PARALLEL_STEPS, EMIT -> 2 + draws.below(6);
          case TAG -> 0;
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
}
