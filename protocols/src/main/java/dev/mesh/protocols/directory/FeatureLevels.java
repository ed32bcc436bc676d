package dev.mesh.protocols.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The feature level of a mesh, and the rule that raises it. A level names the commands, messages
 * and stored formats that peers may use. A new {@link Build} behaves like the old one until the
 * level rises, so peers can be upgraded one by one. Part of the {@link Directory}; immutable.
 *
 * <p>The level never falls. It rises in two phases, because a peer may go back to its old build
 * just after it has reported the new one:
 *
 * <ol>
 *   <li>A {@link Raise} begins when the builds of all registered peers support a higher level, and
 *       no operator holds the level.
 *   <li>Each peer writes the higher level to its data folder and then confirms the raise ({@link
 *       BuildReporter}). A build without that level refuses such a folder. The last confirmation
 *       raises the level.
 * </ol>
 *
 * <p>A hold, a new peer or the report of an older build ends a raise that is under way. A
 * registered peer that is down cannot confirm, so the level waits for it.
 *
 * @param current the committed level
 * @param held whether an operator keeps the level from rising
 * @param builds the build that each registered peer has last reported
 * @param origin the level at which the mesh was first founded; a restore keeps it. It selects the
 *     rules that stored data depends on, which no raise can change
 */
public record FeatureLevels(
    int current, boolean held, SortedMap<PeerId, Build> builds, Raise raise, int origin) {
  /**
   * The binary form has the origin above the bits of the round, and 0 there for the base level. So
   * release 0.3 can read the directory of a newer mesh, and refuses its level.
   */
  private static final int ROUND_BITS = 48;

  /** The state of a mesh at the base level, before any peer has reported its build. */
  public static final FeatureLevels BASE = at(Build.BASE_LEVEL);

  public FeatureLevels {
    builds = Collections.unmodifiableSortedMap(new TreeMap<>(builds));
    if (current < Build.BASE_LEVEL || raise.target() < current) {
      throw new IllegalArgumentException(
          "feature level %s cannot rise to %s".formatted(current, raise.target()));
    } else if (origin < Build.BASE_LEVEL || origin > current) {
      throw new IllegalArgumentException(
          "a mesh at feature level %s cannot have begun at %s".formatted(current, origin));
    }
  }

  /**
   * An attempt to raise the level.
   *
   * @param round grows with each new target, so that a late confirmation counts for no later raise
   * @param target equals the current level if no raise is under way
   * @param confirmed the peers that have written {@code target} to their folders in this round
   */
  public record Raise(long round, int target, SortedSet<PeerId> confirmed) {
    public Raise {
      confirmed = Collections.unmodifiableSortedSet(new TreeSet<>(confirmed));
    }

    private static Raise unconfirmed(long round, int target) {
      return new Raise(round, target, Collections.emptySortedSet());
    }
  }

  /**
   * A peer's statement of its build.
   *
   * @param confirmedRound the round of the raise that the peer confirms, or {@link #NO_ROUND}
   */
  public record Report(PeerId peer, Build build, long confirmedRound) {
    public static final long NO_ROUND = -1;
  }

  /** Returns the state of a mesh that is founded at a level. */
  public static FeatureLevels at(int level) {
    return at(level, level);
  }

  /** Returns the state of a mesh that is restored at a level. */
  public static FeatureLevels at(int level, int origin) {
    return new FeatureLevels(
        level, false, Collections.emptySortedMap(), Raise.unconfirmed(0, level), origin);
  }

  public boolean isRising() {
    return raise.target() > current;
  }

  public boolean has(Behaviour behaviour) {
    return behaviour.isAt(current);
  }

  /**
   * Returns the state after a report. Ignores a build that does not support the current level: such
   * a report is a late one, from an earlier run of the peer.
   */
  public FeatureLevels afterReport(Report report, Set<PeerId> registered) {
    if (!report.build().supports(current)) {
      return this;
    }
    SortedMap<PeerId, Build> reported = new TreeMap<>(builds);
    reported.put(report.peer(), report.build());
    SortedSet<PeerId> confirmed = new TreeSet<>(raise.confirmed());
    if (isRising() && report.confirmedRound() == raise.round()) {
      confirmed.add(report.peer());
    }
    Raise next = new Raise(raise.round(), raise.target(), confirmed);
    return new FeatureLevels(current, held, reported, next, origin).withPeers(registered);
  }

  /** Returns the state after an operator has held the level, or released it. */
  public FeatureLevels withHold(boolean isHeld, Set<PeerId> registered) {
    return new FeatureLevels(current, isHeld, builds, raise, origin).withPeers(registered);
  }

  /** Returns the state for these registered peers: begins, ends or completes a raise. */
  public FeatureLevels withPeers(Set<PeerId> registered) {
    SortedMap<PeerId, Build> reported = new TreeMap<>(builds);
    reported.keySet().retainAll(registered);
    int target = held ? current : commonLevel(registered);
    if (target != raise.target()) {
      return new FeatureLevels(
          current, held, reported, Raise.unconfirmed(raise.round() + 1, target), origin);
    } else if (raise.confirmed().containsAll(registered)) {
      return new FeatureLevels(
          target, held, reported, Raise.unconfirmed(raise.round(), target), origin);
    }
    SortedSet<PeerId> confirmed = new TreeSet<>(raise.confirmed());
    confirmed.retainAll(registered);
    return new FeatureLevels(
        current, held, reported, new Raise(raise.round(), target, confirmed), origin);
  }

  /** Returns the highest level that all registered peers support, by their reports. */
  public int commonLevel(Set<PeerId> registered) {
    return registered.stream().mapToInt(this::maxLevelOf).min().orElse(current);
  }

  /** Returns the registered peers whose builds keep the level below that of the newest build. */
  public List<PeerId> behind(Set<PeerId> registered) {
    int highest = registered.stream().mapToInt(this::maxLevelOf).max().orElse(current);
    return registered.stream().filter(peer -> maxLevelOf(peer) < highest).sorted().toList();
  }

  private int maxLevelOf(PeerId peer) {
    Build build = builds.get(peer);
    return build == null ? current : build.maxLevel();
  }

  void writeTo(BinaryWriter out) {
    out.i32(current).u8(held ? 1 : 0).i32(builds.size());
    builds.forEach((peer, build) -> build.writeTo(out.text(peer.value())));
    out.i64((long) (origin - Build.BASE_LEVEL) << ROUND_BITS | raise.round()).i32(raise.target());
    out.texts(raise.confirmed().stream().map(PeerId::value).toList());
  }

  static FeatureLevels readFrom(BinaryReader in) {
    int current = in.i32();
    boolean held = in.flag();
    SortedMap<PeerId, Build> builds = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      builds.put(new PeerId(in.text()), Build.readFrom(in));
    }
    long both = in.i64();
    int origin = Build.BASE_LEVEL + (int) (both >>> ROUND_BITS);
    long round = both & ((1L << ROUND_BITS) - 1);
    Raise raise = new Raise(round, in.i32(), new TreeSet<>(in.list(it -> new PeerId(it.text()))));
    return new FeatureLevels(current, held, builds, raise, origin);
  }
}
