package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The users of a simulated mesh. Decides when they call, and gives tasks what they need to end. */
final class Workload {
  private final World world;
  private final SeededRandom draws;
  private final Submitters submitters;
  private final Senders senders;
  private final Operator operator;
  private final List<Runnable> possible = new ArrayList<>();

  Workload(World world) {
    this.world = world;
    this.draws = world.draws;
    Readers readers = new Readers(world);
    this.operator = new Operator(world);
    this.submitters = new Submitters(world, operator);
    this.senders = new Senders(world, submitters, operator, readers);
    Queries queries = new Queries(world);
    possible.addAll(Collections.nCopies(4, submitters::submitNext));
    possible.add(submitters::submitAgain);
    add(Feature.SHORT_RETENTION, submitters::submitAgain);
    add(Feature.CANCELS, () -> operator.cancelAny(senders::sendToCleanup));
    add(Feature.FAILURES, () -> operator.retry(world.anyId(ModelTask::isFailed)));
    add(Feature.KEYS, operator::unblockAny);
    add(Feature.KEYS, operator::lookAfterKeys);
    add(Feature.SIGNALS, senders::signalAny);
    add(Feature.REQUESTS, senders::signalOrStart);
    add(
        Feature.STREAMS,
        () ->
            world
                .model
                .find(world.anyId(it -> it.plan != null && it.plan.streams))
                .ifPresent(readers::follow));
    add(Feature.PAUSES, operator::pauseAny);
    add(Feature.LIMIT_OVERRIDES, operator::lookAfterLimits);
    add(Feature.ASSIGNMENTS, operator::assign);
    add(Feature.COMPAT, operator::setCompat);
    add(Feature.TROUBLED_WORKERS, operator::lookAfterWorkers);
    if (world.scenario.hasTeam()) {
      possible.add(operator::setTeam);
    }
    if (world.scenario.reusesIds()) {
      possible.addAll(Collections.nCopies(4, submitters::startAgain));
    }
    add(Feature.RETENTIONS, operator::setRetention);
    add(Feature.REPAIRS, operator::repairAny);
    add(Feature.REPAIRS, operator::repairAny);
    add(Feature.QUERIES, queries::ask);
    add(Feature.STALE_REPORTS, () -> world.staleReports.call(draws.pick(world.ledgers)));
  }

  private void add(Feature feature, Runnable action) {
    if (world.scenario.has(feature)) {
      possible.add(() -> {
        if (world.offers(feature)) {
          action.run();
        }
      });
    }
  }

  /** Plans the calls of the time of the faults. */
  void begin() {
    submitters.begin();
    for (int i = 0; i < 2 * possible.size(); i++) {
      world.events.after(draws.between(0, world.scenario.faultMillis() - 1), this::act);
    }
  }

  private void act() {
    for (int left = 1 + draws.below(3); left > 0; left--) {
      draws.pick(possible).run();
    }
  }

  // ---- what tasks need in order to end

  /** Returns whether a task ends only after {@link #releaseOrphans} or {@link #cancelLoops}. */
  static boolean outlastsOthers(ModelTask task) {
    return task.kind.equals(Plan.ORPHAN) || task.isEndless();
  }

  /** Sends the signals that handlers wait for. After the faults, frees the kinds and the keys. */
  void tick() {
    for (ModelTask task : world.model.open) {
      int next = task.generation.signalsNamed(Handler.SIGNAL).size() + 1;
      boolean needsSignal =
          task.awaits.size() == 1
              && task.awaits.get(0).startsWith(Handler.signalEntry(Handler.SIGNAL, 1))
              && !task.generation.signalEntries().containsKey(task.awaits.get(0));
      if (needsSignal && !world.callers.isChanging(task.id)) {
        senders.sendAwaited(task.id, next);
      } else if (isStuckAtLevel1(task) && !world.callers.isChanging(task.id)) {
        operator.cancel(task.id);
      }
    }
    if (!world.hasFaults()) {
      operator.resumeAll();
      world
          .keys
          .blockers()
          .filter(it -> !world.callers.isChanging(it.id))
          .forEach(it -> operator.unblock(it.id));
    }
  }

  /** Returns whether entries of level 1 may have forgotten a second failed predecessor. */
  private boolean isStuckAtLevel1(ModelTask task) {
    return world.scenario.level2At() > 0
        && !world.hasFaults()
        && task.award == null
        && world.model.countFailedPredecessors(task) > 1;
  }

  /** Gives the kind without a worker one, or cancels its tasks. */
  void releaseOrphans() {
    if (world.chance(Feature.ORPHANS, 50)) {
      operator.cancelGroup(Plans.ORPHAN_GROUP);
      world.events.after(draws.below(30), () -> draws.pick(world.ledgers).depose());
    } else {
      draws.pick(world.peers).addKind(Plan.ORPHAN);
    }
  }

  void cancelLoops() {
    world.model.open.stream()
        .filter(
            it -> it.isEndless() && it.cleansUpAfter == null && !world.callers.isChanging(it.id))
        .forEach(it -> operator.cancel(it.id));
  }

  /** Checks, at the end of a seed, what only the callers know. */
  void checkOrderOfSubmissions() {
    submitters.checkOrder();
  }
}
