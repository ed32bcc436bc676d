package dev.mesh.task.service;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Ends the waits of handlers for tasks that can get no slot. It acts while every handler of this
 * peer waits for a task, and {@link Slots} has no thread to spare.
 *
 * <ol>
 *   <li>The peer reads the awaited tasks. Unless one of them is for a worker outside the mesh, the
 *       peer suspects a deadlock, and offers no slots.
 *   <li>If all peers that can run a task do the same, the ledger gives that as the reason why the
 *       task waits. The task is then <i>starved</i>.
 *   <li>The waits for starved tasks fail, unless any wait at this peer ends first.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class Deadlock {
  private static final long LOOK_MILLIS = 250;

  /** A peer that restarts, or is about to free a slot, does not starve a task for this long. */
  private static final long PATIENCE_MILLIS = 2_000;

  /** The patience while other awaited tasks may still end, and so free a slot. */
  private static final long LONG_PATIENCE_MILLIS = 60_000;

  private enum Prospect {
    /** The task needs no slot of a peer, or its state is unknown. */
    INDEPENDENT,
    /** The task depends on other peers, or on an event. */
    UNCERTAIN,
    /** The task is one of the waiting handlers of this peer. */
    WAITS_HERE,
    STARVED
  }

  private final PeerId self;
  private final Predicate<PeerId> isPeer;
  private final Function<String, CompletionStage<TaskView>> read;

  /** The id of the task that each handler waits for. */
  private Map<Execution, String> waits = Map.of();

  private long nextLookMillis;
  private boolean isLooking;
  private boolean isSuspected;

  /** The time since which the same waits have included a starved task. */
  private long starvedSinceMillis = Long.MAX_VALUE;

  /**
   * @param isPeer tells peers from workers outside the mesh
   * @param read asks the leader of its ledger for the task with an id
   */
  public Deadlock(
      PeerId self, Predicate<PeerId> isPeer, Function<String, CompletionStage<TaskView>> read) {
    this.self = self;
    this.isPeer = isPeer;
    this.read = read;
  }

  synchronized boolean isSuspected() {
    return isSuspected;
  }

  /**
   * Takes the next step.
   *
   * @param runs all runs of this peer if no slot is left to lend; otherwise empty
   */
  synchronized void watch(List<Execution> runs, long nowMillis) {
    Map<Execution, String> latest = new HashMap<>();
    runs.forEach(run -> run.awaitedTask().ifPresent(id -> latest.put(run, id)));
    if (latest.size() < runs.size()) {
      latest.clear();
    }
    if (!latest.equals(waits)) {
      waits = latest;
      isSuspected = false;
      starvedSinceMillis = Long.MAX_VALUE;
    } else if (!waits.isEmpty() && !isLooking && nowMillis >= nextLookMillis) {
      isLooking = true;
      nextLookMillis = nowMillis + LOOK_MILLIS;
      Stages.each(runs, run -> prospectOf(latest.get(run)))
          .thenAccept(prospects -> judge(latest, runs, prospects, nowMillis));
    }
  }

  private CompletionStage<Prospect> prospectOf(String id) {
    return read.apply(id).thenApply(this::prospectOf).exceptionally(any -> Prospect.INDEPENDENT);
  }

  private Prospect prospectOf(TaskView task) {
    if (task.phase().isEnd()) {
      return Prospect.INDEPENDENT;
    } else if (task.phase() == Phase.QUEUED) {
      return switch (task.waitCode()) {
        case NO_SLOTS -> Prospect.STARVED;
        case NO_HANDLER, BUSY_WORKERS -> Prospect.INDEPENDENT;
        case NO_CAPABILITY, FIX, OTHER -> Prospect.UNCERTAIN;
      };
    }
    PeerId worker = task.record().award().orElseThrow().worker().peer();
    if (worker.equals(self)) {
      return task.phase() == Phase.RUNNING ? Prospect.WAITS_HERE : Prospect.STARVED;
    }
    return isPeer.test(worker) ? Prospect.UNCERTAIN : Prospect.INDEPENDENT;
  }

  private synchronized void judge(
      Map<Execution, String> seen, List<Execution> runs, List<Prospect> prospects, long atMillis) {
    isLooking = false;
    isSuspected = seen.equals(waits) && !prospects.contains(Prospect.INDEPENDENT);
    if (!isSuspected || !prospects.contains(Prospect.STARVED)) {
      starvedSinceMillis = Long.MAX_VALUE;
      return;
    }
    starvedSinceMillis = Math.min(starvedSinceMillis, atMillis);
    long patience = prospects.contains(Prospect.UNCERTAIN) ? LONG_PATIENCE_MILLIS : PATIENCE_MILLIS;
    for (int i = 0; i < runs.size() && atMillis - starvedSinceMillis >= patience; i++) {
      if (prospects.get(i) == Prospect.STARVED) {
        runs.get(i)
            .failWaits(
                "the handler waits for task '%s', which can get no slot, because the handlers in all slots wait or hang; start that task with steps.run, which frees the slot"
                    .formatted(seen.get(runs.get(i))));
      }
    }
  }

  Deadlock forOtherSlots() {
    return new Deadlock(self, isPeer, read);
  }
}
