package dev.mesh.http.workers;

import dev.mesh.agents.KnownWorkers;
import dev.mesh.client.operator.KindDemand;
import dev.mesh.client.operator.TaskBids;
import dev.mesh.client.operator.WorkerList;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Score;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the ledgers' answers into the records that {@link WorkerRoutes} sends. */
final class WorkerForms {
  private static final String ABSENT = "absent";

  private WorkerForms() {}

  /**
   * Takes the drained peers from the directory: to a ledger, every peer without slots looks
   * drained.
   */
  static WorkerList list(KnownWorkers known, List<String> drainedPeers) {
    Answer.Workers all = known.all();
    return new WorkerList(
        all.workers().stream()
            .map(it ->
                worker(
                    it,
                    it.id().isOutside() ? it.isDrained() : drainedPeers.contains(it.id().name()),
                    known.absentAgents().contains(it.id())))
            .toList(),
        Stream.concat(drains(all, drainedPeers, false), drains(all, all.drains(), true)).toList(),
        demand(all, any -> true).kinds().stream().filter(it -> it.slotsNeeded() > 0).toList(),
        all.isCut());
  }

  private static Stream<WorkerList.Drain> drains(
      Answer.Workers all, List<String> names, boolean isOutside) {
    Set<String> listed =
        all.workers().stream()
            .map(WorkerView::id)
            .filter(it -> it.isOutside() == isOutside)
            .flatMap(it -> Stream.of(it.name(), it.text()))
            .collect(Collectors.toSet());
    return names.stream().map(it -> new WorkerList.Drain(it, isOutside, !listed.contains(it)));
  }

  private static WorkerList.Worker worker(
      WorkerView view, boolean isDrained, boolean isAbsentAgent) {
    return new WorkerList.Worker(
        view.id().text(),
        view.id().name(),
        view.id().isOutside(),
        isDrained ? "drained" : stateOf(view),
        view.capabilities(),
        view.slots(),
        view.running(),
        Optional.of(view.cpuPercent()).filter(it -> it != Heat.UNKNOWN_PERCENT),
        view.kinds().stream().mapToLong(WorkerView.Kind::tries).sum(),
        view.kinds().stream().mapToLong(WorkerView.Kind::failures).sum(),
        rounded(view.reputation()),
        Duration.ofMillis(view.silentMillis()),
        view.kinds().stream()
            .sorted(Comparator.comparingLong(it -> -it.tries() - it.running()))
            .map(it -> kind(it, isAbsentAgent))
            .toList());
  }

  private static String stateOf(WorkerView view) {
    if (!view.isPresent()) {
      return ABSENT;
    }
    return view.kinds().stream()
        .map(WorkerView.Kind::health)
        .filter(it -> it != WorkerView.Health.WORKING)
        .max(Comparator.naturalOrder())
        .map(WorkerForms::stateOf)
        .orElse(view.running() > 0 ? "working" : "idle");
  }

  private static String stateOf(WorkerView.Health health) {
    return Wire.text(health == WorkerView.Health.CRASHING ? WorkerView.Health.FAILING : health);
  }

  private static WorkerList.Kind kind(WorkerView.Kind it, boolean isAbsentAgent) {
    return new WorkerList.Kind(
        it.kind(),
        it.running(),
        it.tries(),
        it.failures(),
        isAbsentAgent ? ABSENT : stateOf(it.health()),
        unlessEmpty(it.lastError()));
  }

  /** Returns the demand of each shown kind that has work or a worker. */
  static KindDemand.All demand(Answer.Workers all, Predicate<String> isShown) {
    SortedMap<String, List<Demand>> kinds =
        new TreeMap<>(all.demands().stream().collect(Collectors.groupingBy(Demand::kind)));
    all.workers().stream()
        .flatMap(it -> it.kinds().stream())
        .forEach(it -> kinds.putIfAbsent(it.kind(), List.of()));
    return new KindDemand.All(
        kinds.keySet().stream()
            .filter(isShown)
            .map(it -> sum(it, kinds.get(it), all.isCut()))
            .toList(),
        all.isCut());
  }

  /** Returns the demand of any kind, which is 0 for a kind that the mesh has never seen. */
  static KindDemand demandOf(Answer.Workers all, String kind) {
    return sum(
        kind, all.demands().stream().filter(it -> it.kind().equals(kind)).toList(), all.isCut());
  }

  private static KindDemand sum(String kind, List<Demand> parts, boolean isCut) {
    return new KindDemand(
        kind,
        parts.stream().mapToLong(Demand::neededSlots).sum(),
        isCut || parts.stream().anyMatch(Demand::isAtLeast),
        parts.stream().map(WorkerForms::part).toList());
  }

  private static KindDemand.Part part(Demand it) {
    return new KindDemand.Part(
        it.capabilities(),
        it.neededSlots(),
        it.running(),
        it.due(),
        Duration.ofMillis(it.oldestWaitMillis()),
        it.workers(),
        it.slots(),
        unlessEmpty(it.why()));
  }

  static TaskBids bids(Answer.Bids answer, Set<WorkerName> absentAgents) {
    return new TaskBids(
        answer.bids().stream().map(it -> bid(it, absentAgents)).toList(), answer.bidders());
  }

  private static TaskBids.Bid bid(BidView view, Set<WorkerName> absentAgents) {
    boolean isAbsent = view.fate() == BidView.Fate.BUSY && absentAgents.contains(view.worker());
    Score score = view.score();
    return new TaskBids.Bid(
        view.worker().text(),
        view.worker().isOutside(),
        isAbsent ? ABSENT : Wire.text(view.fate()),
        rounded(score.total()),
        rounded(score.capability()),
        rounded(score.load()),
        rounded(score.performance()),
        rounded(score.resources()));
  }

  private static double rounded(double share) {
    return Math.round(share * 10_000) / 10_000.0;
  }

  private static Optional<String> unlessEmpty(String text) {
    return Optional.of(text).filter(it -> !it.isEmpty());
  }
}
