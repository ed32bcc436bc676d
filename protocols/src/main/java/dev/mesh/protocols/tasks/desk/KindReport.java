package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.Line;
import dev.mesh.protocols.tasks.ledger.Place;
import dev.mesh.protocols.tasks.ledger.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Answers {@link Call.GetCounts}, from the kept counts and the heads of the lines. */
final class KindReport {
  /** The most kinds in one answer. */
  private static final int MAX_KINDS = 1_000;

  private final LedgerState state;
  private final Queues queues;
  private final DiskShares shares;
  private final Forgetting forgetting;

  KindReport(LedgerState state, Queues queues, DiskShares shares, Forgetting forgetting) {
    this.state = state;
    this.queues = queues;
    this.shares = shares;
    this.forgetting = forgetting;
  }

  Answer.Counted answer(Call.GetCounts call, Stamp now) {
    Map<String, Long> waits = new HashMap<>();
    for (Line.Purpose purpose : List.of(Line.Purpose.WORKER, Line.Purpose.LIMIT)) {
      for (Place head : queues.of(purpose).due(any -> true)) {
        long waited = head.line().time(now) - head.position().due();
        waits.merge(Requirement.kindOf(head.line().requirement()), waited, Math::max);
      }
    }
    // A limit here may hold back a kind that has all its tasks in other ledgers.
    NavigableSet<String> names = new TreeSet<>(waits.keySet()).tailSet(call.after(), false);
    state.kinds().names().tailSet(call.after(), false).stream()
        .limit(MAX_KINDS + 1)
        .forEach(names::add);
    List<Answer.KindCounts> kinds =
        names.stream()
            .limit(MAX_KINDS)
            .map(
                it ->
                    new Answer.KindCounts(
                        it, state.kinds().of(it), waits.getOrDefault(it, 0L), shares.usedShare(it)))
            .toList();
    return new Answer.Counted(
        call.number(), kinds, names.size() > MAX_KINDS, forgetting.retention());
  }
}
