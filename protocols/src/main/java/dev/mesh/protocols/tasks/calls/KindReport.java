package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.bids.ProgramBids;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.bids.WorkerAccounts;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Forgetting;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Answers {@link ListCall.GetCounts} and {@link ListCall.GetActivity}, without reading waiting
 * tasks.
 */
final class KindReport {
  /** The most kinds in one answer. */
  private static final int MAX_KINDS = 1_000;

  private final LedgerState state;
  private final Queues queues;
  private final DiskShares shares;
  private final Forgetting forgetting;
  private final Awards awards;
  private final WorkerAccounts peers;
  private final ProgramBids programs;

  KindReport(Books books, Dispatch dispatch, Forgetting forgetting) {
    this.state = books.state();
    this.queues = books.queues();
    this.shares = books.shares();
    this.forgetting = forgetting;
    this.awards = dispatch.awards();
    this.peers = dispatch.markets().peers();
    this.programs = dispatch.markets().programs();
  }

  Answer.Counted answer(ListCall.GetCounts call, Stamp now) {
    Map<String, Long> waits = new HashMap<>();
    for (Line.Purpose purpose : List.of(Line.Purpose.WORKER, Line.Purpose.LIMIT)) {
      for (Place head : queues.of(purpose).due(any -> true)) {
        long waited = head.waitMillis(now);
        waits.merge(Requirement.kindOf(head.line().requirement()), waited, Math::max);
      }
    }
    // A limit here may hold back a kind that has all its tasks in other ledgers.
    NavigableSet<String> names = new TreeSet<>(waits.keySet()).tailSet(call.after(), false);
    state.kinds().names().tailSet(call.after(), false).stream()
        .limit(MAX_KINDS + 1)
        .forEach(names::add);
    Map<String, Long> awarded = awardedByKind();
    List<Answer.KindCounts> kinds =
        names.stream()
            .limit(MAX_KINDS)
            .map(it ->
                new Answer.KindCounts(
                    it,
                    state.kinds().of(it),
                    waits.getOrDefault(it, 0L),
                    shares.usedShare(it),
                    awarded.getOrDefault(it, 0L)))
            .toList();
    return new Answer.Counted(
        call.number(), kinds, names.size() > MAX_KINDS, forgetting.retention());
  }

  /** Only the leader knows which handlers have started, so the state has no such count. */
  private Map<String, Long> awardedByKind() {
    return state.heldTasks().stream()
        .filter(task -> awards.view(task).phase() == Call.Phase.AWARDED)
        .collect(Collectors.groupingBy(task -> task.content().readKind(), Collectors.counting()));
  }

  Answer.Activity answer(ListCall.GetActivity call, Stamp now) {
    Map<String, List<KindWorker>> workers = new HashMap<>();
    call.kinds().forEach(kind -> workers.put(kind, new ArrayList<>()));
    BiConsumer<KindWorker, Set<String>> add =
        (worker, kinds) ->
            kinds.stream().filter(workers::containsKey).forEach(it -> workers.get(it).add(worker));
    for (WorkerAccount peer : peers.present()) {
      Set<String> taken = new HashSet<>(peer.kinds());
      taken.removeIf(peer::isDraining);
      add.accept(new KindWorker(peer.peer().value(), false, 0), taken);
    }
    programs
        .all()
        .filter(it -> it.silentMillis() <= Minute.MILLIS)
        .forEach(it -> add.accept(new KindWorker(it.peer().value(), true, 0), it.kinds()));
    for (TaskRecord task : state.heldTasks()) {
      WorkerId holder = task.award().orElseThrow().worker();
      add.accept(
          new KindWorker(holder.peer().value(), holder.isOutside(), 1),
          Set.of(task.content().readKind()));
    }
    return new Answer.Activity(
        call.number(),
        call.kinds().stream().map(it -> activity(it, workers.get(it), now)).toList());
  }

  private KindActivity activity(String kind, List<KindWorker> workers, Stamp now) {
    long open = state.kinds().of(kind).open();
    return state.kinds().lastHour(kind).report(kind, open, KindWorker.merge(workers.stream()), now);
  }
}
