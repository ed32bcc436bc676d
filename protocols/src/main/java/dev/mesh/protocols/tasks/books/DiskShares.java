package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TenantUse;
import dev.mesh.protocols.tasks.spec.Tenant;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.KindTable;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The disk space for the open tasks of a ledger. A kind may take {@value #PERCENT}% of the space
 * that the other kinds leave. So one flood never shuts out another kind, and a kind on its own can
 * use nearly all space (the dynamic thresholds of Choudhury and Hahne).
 *
 * <p>Open tasks need more space before they can end. Children and signals may use a reserve of half
 * the space, and steps are always stored. What a kind takes beyond its share in these ways does not
 * count against the other kinds.
 *
 * <p>The quota of a team bounds all of its kinds together, and has a reserve of the same sort.
 */
public final class DiskShares {
  private static final int PERCENT = 90;

  private final LedgerState state;
  private final KindTable kinds;
  private final DeskSettings settings;
  private final int ledgers;

  /** The size of submitted tasks that are not committed yet, by kind. */
  private final Map<String, Long> uncommitted = new HashMap<>();

  /** The same by kind and tenant. */
  private final Map<List<String>, Long> ofTenants = new HashMap<>();

  private long allUncommitted;
  private long capacity;

  /** What the kinds took beyond their shares when all kinds took {@link #excessAt} bytes. */
  private final Map<String, Long> excess = new HashMap<>();

  private long allExcess;
  private long excessAt = -1;

  public DiskShares(LedgerState state, DeskSettings settings, int ledgers) {
    this.state = state;
    this.kinds = state.kinds();
    this.settings = settings;
    this.ledgers = ledgers;
    updateFreeDisk(Long.MAX_VALUE / 2);
  }

  /** Sets the space: as configured, or half of what the ledger has and could get on the disk. */
  public void updateFreeDisk(long freeBytes) {
    capacity =
        settings.maxOpenBytes() == DeskSettings.BY_DISK
            ? (freeBytes / ledgers + kinds.total(Counter.OPEN_BYTES)) / 2
            : settings.maxOpenBytes() / ledgers;
    excessAt = -1;
  }

  /** Returns the space that the open tasks leave to the ended ones. */
  long leftByOpenTasks() {
    return (long) share((double) capacity, kinds.total(Counter.OPEN_BYTES));
  }

  /** Returns the space for the ids of tasks that were deleted early. It comes on top. */
  long forDeletedIds() {
    return capacity / 10;
  }

  /** Returns the space as it would be if some other stored bytes were not on the disk. */
  public long spaceWithout(long bytes) {
    return capacity + (settings.maxOpenBytes() == DeskSettings.BY_DISK ? bytes / 2 : 0);
  }

  /** Returns the space with the whole reserve. */
  public long withReserve() {
    return (long) (capacity * 1.5);
  }

  public void addUncommitted(String kind, long bytes) {
    uncommitted.merge(kind, bytes, (before, more) -> before + more == 0 ? null : before + more);
    allUncommitted += bytes;
  }

  public void addUncommitted(String kind, Optional<Tenant> tenant, long bytes) {
    addUncommitted(kind, bytes);
    tenant.ifPresent(it ->
        ofTenants.merge(
            List.of(kind, it.name()),
            bytes,
            (before, more) -> before + more == 0 ? null : before + more));
  }

  /** Returns whether a tenant has room: it may take a share of what others leave of its kind's. */
  public boolean hasRoom(TenantUse tenant, long bytes) {
    String kind = tenant.kind();
    long own = tenant.bytes() + ofTenants.getOrDefault(List.of(kind, tenant.tenant()), 0L);
    return own + bytes <= share(share((double) capacity, countedOfOthers(kind)), used(kind) - own);
  }

  public long used(String kind) {
    return kinds.get(kind, Counter.OPEN_BYTES) + uncommitted.getOrDefault(kind, 0L);
  }

  private long usedByOthers(String kind) {
    return kinds.total(Counter.OPEN_BYTES) + allUncommitted - used(kind);
  }

  /**
   * Returns whether a kind has room for more bytes.
   *
   * @param depth the number of open tasks that cannot end before the bytes are stored, such as the
   *     ancestors of a child task. Each opens a further part of the reserve; otherwise the children
   *     of one generation could leave none for the next
   */
  public boolean hasRoom(String kind, long bytes, int depth) {
    double space = (double) capacity * reserveFactor(depth);
    double wanted = (double) (used(kind) + bytes);
    return (wanted <= share(space, usedByOthers(kind))
            || wanted <= share(space, countedOfOthers(kind)))
        && isWithinQuota(state.teams().ownerOf(kind), bytes, depth);
  }

  private static double reserveFactor(int depth) {
    return 1 + 0.5 * depth / (depth + 1);
  }

  private boolean isWithinQuota(String team, long bytes, int depth) {
    long quota = state.teams().spaceOf(team, ledgers);
    return quota == Long.MAX_VALUE
        || (double) (usedByTeam(team) + bytes) <= (double) quota * reserveFactor(depth);
  }

  /** Returns the size of a team's tasks that are open, are stuck, or block keys. */
  public long usedByTeam(String team) {
    String prefix = team + ".";
    long bytes = 0;
    for (String kind : kinds.names().subSet(prefix, prefix + Character.MAX_VALUE)) {
      bytes += kinds.get(kind, Counter.OPEN_BYTES) + state.blockedHeads().of(kind).bytes();
    }
    for (Map.Entry<String, Long> it : uncommitted.entrySet()) {
      bytes += it.getKey().startsWith(prefix) ? it.getValue() : 0;
    }
    return bytes;
  }

  /** Explains a lack of room, if the bytes are beyond the quota of the kind's team. */
  public Optional<String> whyBeyondQuota(String kind, long bytes) {
    String team = state.teams().ownerOf(kind);
    if (isWithinQuota(team, bytes, 0)) {
      return Optional.empty();
    }
    String where = ledgers == 1 ? "" : " in one of the %s ledgers".formatted(ledgers);
    return Optional.of(
        "the open tasks of team '%s' take %s bytes%s, and %s more do not fit into its quota of %s; send this again when some have ended, or ask an admin for more (mesh quota)"
            .formatted(team, usedByTeam(team), where, bytes, state.teams().spaceOf(team, ledgers)));
  }

  private static double share(double space, long others) {
    return Math.max(0, space - others) * PERCENT / 100;
  }

  /** Returns what the other kinds take within their shares. */
  private long countedOfOthers(String kind) {
    if (excessAt != kinds.total(Counter.OPEN_BYTES)) {
      findExcess();
    }
    return usedByOthers(kind) - (allExcess - excess.getOrDefault(kind, 0L));
  }

  /**
   * Gives each kind its share of what the larger ones leave, and notes what it takes beyond that.
   */
  private void findExcess() {
    excessAt = kinds.total(Counter.OPEN_BYTES);
    excess.clear();
    allExcess = 0;
    if (excessAt <= share((double) capacity, 0)) {
      return;
    }
    Comparator<String> bySize = Comparator.comparingLong(it -> kinds.get(it, Counter.OPEN_BYTES));
    long counted = 0;
    for (String kind : kinds.names().stream().sorted(bySize.reversed()).toList()) {
      long bytes = kinds.get(kind, Counter.OPEN_BYTES);
      long within = Math.min(bytes, (long) share((double) capacity, counted));
      counted += within;
      if (within < bytes) {
        excess.put(kind, bytes - within);
        allExcess += bytes - within;
      }
    }
  }

  /** Returns how much of its share a kind takes, from 0 to 1. */
  public double usedShare(String kind) {
    return Math.min(
        1, (double) used(kind) / Math.max(1, share((double) capacity, countedOfOthers(kind))));
  }
}
