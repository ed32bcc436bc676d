package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the failed and the archived tasks of each team take now, and how much of that must go. The
 * largest teams are cut down to one level (max-min fairness), so a team within an equal share loses
 * nothing. Tasks that block keys or are stuck do not count.
 */
public final class TeamSpace {
  private final LedgerState state;
  private final int ledgers;
  private final Map<String, Long> failed = new TreeMap<>();
  private final Map<String, Long> archived = new TreeMap<>();

  public TeamSpace(LedgerState state, int ledgers) {
    this.state = state;
    this.ledgers = ledgers;
    if (state.teams().isEmpty()) {
      add(
          failed,
          "",
          state.kinds().total(Counter.FAILED_BYTES) - state.blockedHeads().total().records());
    } else {
      for (String kind : state.kinds().names()) {
        add(
            failed,
            kind,
            state.kinds().get(kind, Counter.FAILED_BYTES)
                - state.blockedHeads().of(kind).records());
      }
    }
    state
        .attachments()
        .space()
        .kept()
        .forEach(
            (kind, bytes) ->
                add(archived, kind, bytes - state.blockedHeads().of(kind).attachments()));
  }

  private void add(Map<String, Long> sizes, String kind, long bytes) {
    sizes.merge(state.teams().ownerOf(kind), bytes, Long::sum);
  }

  public long endedBytesOf(String team) {
    return failed.getOrDefault(team, 0L) + archived.getOrDefault(team, 0L);
  }

  /** Returns the teams that must lose failed tasks, each with the bytes to free. */
  Map<String, Long> excessOfFailed(long spaceBytes) {
    return excess(failed, spaceBytes);
  }

  /** Returns the teams that must lose archived tasks, each with the bytes to free. */
  Map<String, Long> excessOfArchived(long spaceBytes) {
    return excess(archived, spaceBytes);
  }

  /** No task makes room while the space of the blocked heads is still being counted. */
  private Map<String, Long> excess(Map<String, Long> sizes, long spaceBytes) {
    if (state.blockedHeads().backfill().isUnderWay()) {
      return Map.of();
    }
    Map<String, Long> allowed = new TreeMap<>(sizes);
    allowed.replaceAll((team, bytes) -> Math.min(bytes, levelOfQuota(team)));
    long level = level(allowed.values(), spaceBytes);
    Map<String, Long> excess = new TreeMap<>(sizes);
    excess.replaceAll((team, bytes) -> bytes - Math.min(allowed.get(team), level));
    excess.values().removeIf(bytes -> bytes <= 0);
    return excess;
  }

  /** A team's failed and archived tasks share its quota by the same rule. */
  private long levelOfQuota(String team) {
    long quota = state.teams().spaceOf(team, ledgers);
    return endedBytesOf(team) <= quota
        ? Long.MAX_VALUE
        : level(List.of(failed.getOrDefault(team, 0L), archived.getOrDefault(team, 0L)), quota);
  }

  /** Returns the highest cap under which the sizes fit into a space. */
  private static long level(Collection<Long> sizes, long spaceBytes) {
    long left = spaceBytes;
    int sharers = sizes.size();
    for (long size : sizes.stream().sorted().toList()) {
      if (size > left / sharers) {
        return left / sharers;
      }
      left -= size;
      sharers--;
    }
    return Long.MAX_VALUE;
  }
}
