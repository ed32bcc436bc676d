package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The applications that submit tasks. */
final class Submitters {
  /** A task with a key that a peer has submitted, and whose acceptance it has been told of. */
  private record Confirmed(long call, String peer, Plan plan) {}

  private final World world;
  private final SeededRandom draws;
  private final Plans plans;
  private final Operator operator;

  /** The latest plan of each id that {@link Plans#rootId} makes. */
  private final Map<Integer, Plan> roots = new TreeMap<>();

  private final List<Confirmed> confirmed = new ArrayList<>();

  /** The ids that callers have used more than once. */
  private final Set<String> reused = new HashSet<>();

  /** The requests to start an id again, which may be repeated. */
  private final List<Plan> requests = new ArrayList<>();

  private int others;

  Submitters(World world, Operator operator) {
    this.world = world;
    this.draws = world.draws;
    this.plans = world.plans;
    this.operator = operator;
  }

  void begin() {
    if (world.scenario.has(Feature.LOOPS)) {
      List<Limit> limits = Specs.LIMITS.subList(0, world.scenario.has(Feature.LIMITS) ? 1 : 0);
      int count = limits.isEmpty() ? 3 * world.scenario.slots() + 2 : 4;
      IntStream.range(0, count).forEach(i -> submit("loop" + i, plans.loop(limits)));
    }
    if (world.scenario.has(Feature.ORPHANS)) {
      IntStream.range(0, 2 + draws.below(5)).forEach(i -> submit("orphan" + i, plans.orphan()));
    }
    if (world.scenario.has(Feature.FAN_OUTS)) {
      world.events.after(draws.between(0, world.scenario.faultMillis() / 2), this::fanOut);
    }
    if (world.batches.areDrawn()) {
      world.batches.cancel = operator::cancel;
      world.events.after(draws.between(0, world.scenario.level3At() + 50), this::crowdKey);
    }
    if (world.scenario.has(Feature.HELD_MAIL) && world.chance(Feature.PREDECESSORS, 70)) {
      failTwoPredecessors();
    }
  }

  /** Submits a new task. Now and then its id is one that a child will want. */
  void submitNext() {
    String latest = roots.isEmpty() ? "~" : plans.rootId(roots.size() - 1);
    if (world.chance(Feature.CHILDREN, 5) && !latest.contains("~")) {
      submit(latest + ":" + ++others, plans.bystander());
    } else {
      SimulatedPeer peer = world.anyPeer();
      for (int left = world.chance(Feature.KEYS, 30) ? 3 : 1; left > 0; left--) {
        submitRoot(peer, plans.root(plans.nextRoot(60)));
      }
    }
  }

  private String submitRoot(SimulatedPeer peer, Plan plan) {
    roots.put(plan.root, plan);
    submit(peer, plans.rootId(plan.root), plan);
    return plans.rootId(plan.root);
  }

  private String submitRoot(Plan plan) {
    return submitRoot(world.anyPeer(), plan);
  }

  /** Submits the same or another task under an id that is used already. */
  void submitAgain() {
    if (!roots.isEmpty()) {
      int root = draws.below(roots.size());
      reused.add(plans.rootId(root));
      submitRoot(draws.chance(50) ? plans.root(root) : roots.get(root));
    }
  }

  /**
   * Asks for a new task under any id, or repeats such a request, now and then with another task.
   */
  void startAgain() {
    if (!world.ledgers.stream().allMatch(SimulatedLedger::isAtLevel5)) {
      return;
    }
    boolean repeats = !requests.isEmpty() && draws.chance(35);
    if (!repeats) {
      requests.add(planForSignal());
    }
    int number = repeats ? draws.below(requests.size()) : requests.size() - 1;
    Plan plan = draws.chance(90) ? requests.get(number) : plans.root(requests.get(number).root);
    if (plan.spec.after().isEmpty()
        && plan.spec.serial().filter(it -> it.mode() != Serial.Mode.QUEUE).isEmpty()) {
      submit(world.anyPeer(), plans.rootId(plan.root), plan, Optional.of("request" + number));
    }
  }

  /** Returns the plan of a task that a signal may start; mostly its id is used already. */
  Plan planForSignal() {
    int root = roots.isEmpty() || draws.chance(25) ? plans.nextRoot(40) : draws.below(roots.size());
    if (!roots.containsKey(root) || draws.chance(25)) {
      roots.put(root, plans.conversation(root));
    }
    reused.add(plans.rootId(root));
    return roots.get(root);
  }

  private void submit(String id, Plan plan) {
    submit(world.anyPeer(), id, plan);
  }

  private void submit(SimulatedPeer peer, String id, Plan plan) {
    submit(peer, id, plan, Optional.empty());
  }

  private void submit(SimulatedPeer peer, String id, Plan plan, Optional<String> again) {
    TaskContent content = plan.content();
    String caller = peer.id + "/" + peer.incarnation();
    Consumer<Answer> then =
        answer -> {
          if (plan.key.isPresent() && !(answer instanceof Answer.Refused)) {
            confirmed.add(new Confirmed(answer.call(), caller, plan));
          }
          boolean hasFailed =
              answer instanceof Answer.Found it && it.task().record().isFailedOrStuck();
          if (hasFailed && world.hasFaults() && draws.chance(60)) {
            operator.retry(id);
          }
        };
    world.values.upload(
        peer,
        id,
        content.readKind(),
        List.of(content.payload()),
        () ->
            world.callers.call(
                peer,
                world.ledgerOf(id),
                number ->
                    new Call.Submit(
                        number, id, content, again.isEmpty() && draws.chance(50), again),
                then));
  }

  /**
   * Checks that the ledgers have accepted the tasks of one peer and key in the order of its calls.
   */
  void checkOrder() {
    Map<List<Object>, ModelTask> latest = new HashMap<>();
    confirmed.sort(Comparator.comparingLong(Confirmed::call));
    for (Confirmed it : confirmed) {
      String id = plans.rootId(it.plan().root);
      if (!reused.contains(id) && it.plan().spec.after().isEmpty()) {
        ModelTask task = world.model.withId(id).get(0);
        ModelTask before = latest.put(List.of(it.peer(), it.plan().key), task);
        assertTrue(
            before == null || before.acceptedAt <= task.acceptedAt,
            () -> task + " is accepted before " + before);
      }
    }
  }

  /** Submits many tasks with one key in a short time. */
  private void crowdKey() {
    if (world.offers(Feature.KEYS)) {
      Plan first = plans.successor(plans.nextRoot(100), List.of());
      submitRoot(first);
      for (int left = 8 + draws.below(12); left > 0; left--) {
        world.events.after(draws.below(100), () -> submitRoot(plans.like(first)));
      }
    }
  }

  private void fanOut() {
    String id;
    if (draws.chance(50)) {
      id = submitRoot(plans.parentOfMany(plans.nextRoot(30)));
    } else {
      Plan first = plans.root(plans.nextRoot(30));
      first.runMillis = 300;
      id = submitRoot(first);
      world.events.after(60, () -> submitSuccessors(10 + draws.below(30), List.of(id)));
    }
    if (draws.chance(50)) {
      world.events.after(draws.between(100, 800), () -> operator.cancel(id));
    }
  }

  private void submitSuccessors(int count, List<String> after) {
    IntStream.range(0, count).forEach(i -> submitRoot(plans.successor(plans.nextRoot(30), after)));
  }

  /**
   * Lets two predecessors fail, and retries the first, while their ledger's letters are lost. The
   * successors then learn all of that at once.
   */
  private void failTwoPredecessors() {
    String first = submitRoot(plans.failingOnce(plans.nextRoot(0), 300));
    String second = first + ":second";
    submit(second, plans.failingOnce(0, 400));
    world.events.after(
        100,
        () -> {
          submitSuccessors(2, List.of(first, second));
          world.ledgerOf(first).mailLostUntil = 1_500;
        });
    world.events.after(600, () -> operator.retry(first));
  }
}
