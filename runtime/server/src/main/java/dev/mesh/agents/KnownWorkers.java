package dev.mesh.agents;

import dev.mesh.protocols.placement.CapabilityMatch;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The workers that the ledgers know, corrected for the agents that are gone or have left.
 *
 * @param all the ledgers' answer, in which these agents are not present and serve no demand
 * @param absentAgents the ids of these agents
 */
public record KnownWorkers(Answer.Workers all, Set<WorkerName> absentAgents) {
  public static final KnownWorkers NONE =
      new KnownWorkers(Answer.Workers.merge(List.of()), Set.of());

  private static final String ONLY_ABSENT =
      "the agents that can run it are gone or have left; see 'mesh workers'";

  static KnownWorkers of(Answer.Workers told, List<WorkerName> agents) {
    Set<WorkerName> absent = Set.copyOf(agents);
    KnownWorkers known = new KnownWorkers(told, absent);
    return absent.isEmpty()
        ? known
        : new KnownWorkers(
            new Answer.Workers(
                told.call(),
                told.workers().stream().map(known::correct).toList(),
                told.demands().stream().map(known::correct).toList(),
                told.drains(),
                told.isCut()),
            absent);
  }

  private WorkerView correct(WorkerView it) {
    return new WorkerView(
        it.id(),
        it.capabilities(),
        it.slots(),
        it.running(),
        it.cpuPercent(),
        it.reputation(),
        it.silentMillis(),
        it.isPresent() && !absentAgents.contains(it.id()),
        it.isDrained(),
        it.kinds());
  }

  private Demand correct(Demand it) {
    List<WorkerView> able = all.workers().stream().filter(view -> mayServe(view, it)).toList();
    List<WorkerView> live =
        able.stream().filter(view -> !absentAgents.contains(view.id())).toList();
    return live.size() == able.size()
        ? it
        : new Demand(
            it.kind(),
            it.capabilities(),
            it.running(),
            it.due(),
            it.isAtLeast(),
            it.oldestWaitMillis(),
            Math.min(it.workers(), live.size()),
            Math.min(it.slots(), live.stream().mapToLong(WorkerView::slots).sum()),
            live.isEmpty() && it.workers() > 0 && it.due() > 0 ? ONLY_ABSENT : it.why());
  }

  private static boolean mayServe(WorkerView view, Demand demand) {
    Requirement needed =
        new Requirement(
            demand.kind(),
            new TreeSet<>(demand.capabilities()),
            Requirement.Way.AUCTION,
            List.of());
    boolean isAble =
        !view.id().isOutside()
            || CapabilityMatch.of(needed, Set.copyOf(view.capabilities())).coverage() == 1;
    return !view.isDrained()
        && view.kinds().stream()
            .anyMatch(it -> it.kind().equals(demand.kind()) && (isAble || it.running() > 0));
  }

  /** Returns why the due tasks of a kind wait, if all of them wait for absent agents. */
  public Optional<String> whyWaiting(String kind) {
    Set<String> reasons =
        all.demands().stream()
            .filter(it -> it.kind().equals(kind) && it.due() > 0)
            .map(Demand::why)
            .collect(Collectors.toSet());
    return Optional.of(ONLY_ABSENT).filter(it -> reasons.equals(Set.of(it)));
  }

  /** Leaves out the names that stand only for absent agents. A cut list must keep its length. */
  public KindActivity withoutAbsent(KindActivity it) {
    List<KindWorker> live =
        it.workers().stream()
            .filter(worker -> !worker.isOutside() || !isAbsent(worker.name(), it.kind()))
            .toList();
    return it.workers().size() > KindWorker.MAX_SHOWN
        ? it
        : new KindActivity(it.kind(), it.open(), it.since(), it.now(), it.minutes(), live);
  }

  private boolean isAbsent(String program, String kind) {
    List<WorkerName> ids =
        all.workers().stream()
            .filter(it -> it.id().isOutside() && it.id().name().equals(program))
            .filter(view -> view.kinds().stream().anyMatch(it -> it.kind().equals(kind)))
            .map(WorkerView::id)
            .toList();
    return !ids.isEmpty() && absentAgents.containsAll(ids);
  }
}
