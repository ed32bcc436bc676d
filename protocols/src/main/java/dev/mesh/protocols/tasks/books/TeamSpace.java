package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * What the failed and the archived tasks of each team take now, and how much of that must go. The
 * largest teams are cut down to one level (max-min fairness), so a team within an equal share loses
 * nothing. Tasks that block keys or are stuck do not count.
 */
public final class TeamSpace {
  private final LedgerState state;
  private final int ledgers;
  private final double share;
  private final Map<String, Long> failed = new TreeMap<>();
  private final Map<String, Long> archived = new TreeMap<>();

  public TeamSpace(LedgerState state, int ledgers) {
    this(state, ledgers, 1);
  }

  /**
   * @param share the part of each space and quota that counts, from 0 to 1
   */
  TeamSpace(LedgerState state, int ledgers, double share) {
    this.state = state;
    this.ledgers = ledgers;
    this.share = share;
    if (state.teams().isEmpty()) {
      add(
          failed,
          "",
          state.kinds().total(Counter.FAILED_BYTES) - state.blockedHeads().total().records());
    } else {
      state.kinds().names().forEach(it -> add(failed, it, failedBytesOf(it)));
    }
    archivedKinds().forEach(it -> add(archived, it, archivedBytesOf(it)));
  }

  private long failedBytesOf(String kind) {
    return state.kinds().get(kind, Counter.FAILED_BYTES) - state.blockedHeads().of(kind).records();
  }

  private Set<String> archivedKinds() {
    return state.attachments().space().kept().keySet();
  }

  private long archivedBytesOf(String kind) {
    return state.attachments().space().kept().get(kind)
        - state.blockedHeads().of(kind).attachments();
  }

  /** Returns the kinds of a team that lose failed tasks to free so many bytes. */
  Shortage shortageOfFailed(String team, long excess) {
    return shortage(team, excess, state.kinds().names(), this::failedBytesOf);
  }

  /** Returns the kinds of a team that lose archived tasks to free so many bytes. */
  Shortage shortageOfArchived(String team, long excess) {
    return shortage(team, excess, archivedKinds(), this::archivedBytesOf);
  }

  private Shortage shortage(
      String team, long excess, Set<String> kinds, ToLongFunction<String> sizeOf) {
    Map<String, Long> sizes = new TreeMap<>();
    kinds.stream()
        .filter(it -> state.teams().ownerOf(it).equals(team) && sizeOf.applyAsLong(it) > 0)
        .forEach(it -> sizes.put(it, sizeOf.applyAsLong(it)));
    return Shortage.of(state, sizes, excess);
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
    long level = level(allowed.values(), shareOf(spaceBytes));
    Map<String, Long> excess = new TreeMap<>(sizes);
    excess.replaceAll((team, bytes) -> bytes - Math.min(allowed.get(team), level));
    excess.values().removeIf(bytes -> bytes <= 0);
    return excess;
  }

  /** A team's failed and archived tasks share its quota by the same rule. */
  private long levelOfQuota(String team) {
    long quota = shareOf(state.teams().spaceOf(team, ledgers));
    return endedBytesOf(team) <= quota
        ? Long.MAX_VALUE
        : level(List.of(failed.getOrDefault(team, 0L), archived.getOrDefault(team, 0L)), quota);
  }

  private long shareOf(long bytes) {
    return (long) (share * (double) bytes);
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
