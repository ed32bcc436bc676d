package dev.mesh.protocols.gossip;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The entries that applications publish, by key. The last writer wins: the version of a write is
 * the time on the writer's clock, but always greater than the version that the writer has seen
 * under the key.
 *
 * <p><b>Deleted entries</b> must not come back from a peer that missed the deletion. Therefore a
 * deletion goes through two stages:
 *
 * <ol>
 *   <li>A <b>tombstone</b> spreads like any other entry for {@link EntryLimits#tombstoneMillis}.
 *   <li>Then the tombstone becomes a <b>grave</b>: a record of the deletion that is kept outside
 *       the hash tree. This happens at all peers at about the same time. A peer sends a grave only
 *       to peers that still send the deleted entry. The peer forgets the grave once all registered
 *       peers have been reachable for {@code tombstoneMillis} without a break, because by then all
 *       of them have compared their states.
 * </ol>
 *
 * <p>So {@code tombstoneMillis} must be several times longer than both the time to spread an update
 * to all peers and the time to detect a failure. The clocks of any two peers must differ by less
 * than {@code tombstoneMillis}. Tombstones and graves count towards {@link EntryLimits#maxEntries}.
 */
final class AppEntries {
  private final PeerId self;
  private final EntryLimits limits;
  private HashTree<AppEntry> tree;

  /** The keys of the tombstones in the tree. */
  private final Set<String> tombstones = new TreeSet<>();

  /** The deletions that have left the tree. No key is both here and in the tree. */
  private final Map<String, AppEntry> graves = new HashMap<>();

  AppEntries(PeerId self, EntryLimits limits, HashTree<AppEntry> tree) {
    this.self = self;
    this.limits = limits;
    this.tree = tree;
    tree.forEach(entry -> {
      if (entry.isTombstone()) {
        tombstones.add(entry.key());
      }
    });
  }

  HashTree<AppEntry> tree() {
    return tree;
  }

  /** Returns the newest version under a key: an entry, a tombstone or a grave. */
  Optional<AppEntry> find(String key) {
    return tree.get(key).or(() -> Optional.ofNullable(graves.get(key)));
  }

  /** Returns why an entry must not be written; empty if it may. */
  Optional<String> refusal(String key, Optional<Bytes> value) {
    Optional<String> fault = limits.sizeFault(key, value);
    return fault.isPresent() || hasRoomFor(key)
        ? fault
        : Optional.of(
            "all %d entries are in use; delete some, and wait until the deletions are forgotten"
                .formatted(limits.maxEntries()));
  }

  private boolean hasRoomFor(String key) {
    return find(key).isPresent() || tree.size() + graves.size() < limits.maxEntries();
  }

  /** Returns a new version of an entry, or a tombstone. The caller passes it to {@link #merge}. */
  AppEntry newVersion(String key, Optional<Bytes> value, long nowMillis) {
    long seen = find(key).map(held -> held.stamp().version().counter()).orElse(Long.MIN_VALUE);
    return new AppEntry(key, new Stamp(new Version(0, Math.max(nowMillis, seen + 1)), self), value);
  }

  /**
   * Stores an entry if it is newer than the local version and there is room. Returns whether the
   * entry was stored.
   */
  boolean merge(AppEntry entry, long nowMillis) {
    Optional<AppEntry> held = find(entry.key());
    boolean isNewer = held.isEmpty() || entry.stamp().isNewerThan(held.get().stamp());
    boolean isGrave = entry.isTombstone() && entry.ageMillis(nowMillis) > limits.tombstoneMillis();
    if (!isNewer
        || (isGrave && held.isEmpty())
        || refusal(entry.key(), entry.value()).isPresent()) {
      return false;
    }
    graves.remove(entry.key());
    tombstones.remove(entry.key());
    if (isGrave) {
      bury(entry);
    } else {
      tree = tree.with(entry);
      if (entry.isTombstone()) {
        tombstones.add(entry.key());
      }
    }
    return true;
  }

  /**
   * Returns the grave that supersedes an entry received from another peer; empty if there is no
   * such grave.
   */
  Optional<AppEntry> newerGrave(AppEntry received) {
    return Optional.ofNullable(graves.get(received.key()))
        .filter(grave -> grave.stamp().isNewerThan(received.stamp()));
  }

  /**
   * Turns old tombstones into graves, and forgets old graves. Called in every round.
   *
   * @param allReachableSince the time since which all registered peers have been reachable without
   *     a break; empty if some are not reachable now
   */
  void collectGarbage(long nowMillis, Optional<Long> allReachableSince) {
    long retention = limits.tombstoneMillis();
    List<AppEntry> expired = new ArrayList<>();
    for (String key : tombstones) {
      tree.get(key)
          .filter(tombstone -> tombstone.ageMillis(nowMillis) > retention)
          .ifPresent(expired::add);
    }
    expired.forEach(this::bury);
    if (allReachableSince.isPresent() && nowMillis - allReachableSince.get() > retention) {
      graves.values().removeIf(grave -> grave.ageMillis(nowMillis) > 2 * retention);
    }
  }

  private void bury(AppEntry tombstone) {
    tombstones.remove(tombstone.key());
    tree = tree.without(tombstone.key());
    graves.put(tombstone.key(), tombstone);
  }
}
