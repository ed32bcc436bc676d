package dev.mesh.protocols.partition;

import static java.util.stream.Collectors.joining;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides on which side of a partition this peer is, and what it may do there.
 *
 * <ul>
 *   <li><b>The majority side</b> is a set of registered peers that all hear each other ({@link
 *       Side}), if that set is a strict majority of the registry. Peers tell each other which peers
 *       they do not hear or hear badly, so they all find the same side. If a single link is cut,
 *       one of its two ends is on the majority side and the other is not. The end with the better
 *       other links wins; among equals, a returning peer does not displace a writable one.
 *   <li><b>Writes</b> ({@code nextVerdict}): a peer on the majority side may write at once. Any
 *       other peer turns read-only after {@code readOnlyAfterMillis}, or at once if its process was
 *       paused. A peer that still hears a majority waits at least {@code agreementMillis}, because
 *       the reports that clear it may be under way. A peer that is not registered yet is treated as
 *       part of the majority side if it hears all peers on that side.
 *   <li><b>Removal</b> ({@code membersToRemove}): the core of the majority side removes a cluster
 *       member that was lost for {@code removeAfterMillis}, if nobody on that side hears the member
 *       or nothing has changed for {@code agreementMillis}. A removed peer must replace its actor
 *       system, so a peer removes nobody just after a pause or its return to the majority side.
 *       Minorities and equal halves remove nobody, so two sides can never remove each other.
 * </ul>
 *
 * <p>Heartbeats alone decide who may write. The failure detector of Pekko's cluster only counts for
 * members that heartbeats do not observe. Not thread-safe.
 */
public final class PartitionJudge {
  /** The usual time between two inputs while the judge is not {@linkplain #isSettled settled}. */
  public static final long INTERVAL_MILLIS = 300;

  /**
   * A member that answers heartbeats, but is unreachable for Pekko's cluster, is removed after this
   * many times {@code agreementMillis}.
   */
  private static final int CLUSTER_ONLY_LOSS_FACTOR = 10;

  /**
   * How long a peer removes nobody after its return to the majority side. After a repair, the links
   * come back one by one; and a peer that was paused or busy may itself be the reason for a
   * silence.
   */
  static final long RETURN_GRACE_MILLIS = 4_000;

  /**
   * A longer time between two inputs of an unsettled judge counts as a pause. The judge may wake
   * before the heartbeats do, and then gets their findings from before the pause.
   */
  static final long PAUSE_MILLIS = 1_000;

  /**
   * All that the judge knows at one moment.
   *
   * @param nowMillis the current time of a monotonic clock
   * @param registry the peers that the mesh has registered
   */
  public record Input(
      long nowMillis, Set<PeerId> registry, Connectivity connectivity, ClusterMembers cluster) {
    public Input {
      registry = Set.copyOf(registry);
    }
  }

  /**
   * The findings of the heartbeats.
   *
   * @param live this peer and all others that have neither stopped nor failed; empty until the
   *     heartbeats have begun
   * @param unheard for each peer, the peers that it does not hear, according to its latest report
   * @param grades for each peer, the grades of its links that are not steady; higher is worse
   * @param writable the peers that report themselves as writable
   * @param inTouch whether a majority has answered this peer since its last pause
   */
  public record Connectivity(
      Set<PeerId> live,
      Map<PeerId, Set<PeerId>> unheard,
      Map<PeerId, Map<PeerId, Integer>> grades,
      Set<PeerId> writable,
      boolean inTouch) {
    public Connectivity {
      live = Set.copyOf(live);
      unheard = Map.copyOf(unheard);
      grades = Map.copyOf(grades);
      writable = Set.copyOf(writable);
    }

    boolean doesNotHear(PeerId one, PeerId other) {
      return unheard.getOrDefault(one, Set.of()).contains(other);
    }

    /** Returns whether either end reports the link as cut. */
    boolean isCut(PeerId one, PeerId other) {
      return doesNotHear(one, other) || doesNotHear(other, one);
    }

    /** Returns the worse of the grades that the two ends give their link. */
    int grade(PeerId one, PeerId other) {
      return Math.max(
          grades.getOrDefault(one, Map.of()).getOrDefault(other, 0),
          grades.getOrDefault(other, Map.of()).getOrDefault(one, 0));
    }
  }

  /**
   * The cluster as this peer sees it.
   *
   * @param members all members, this peer included; empty while this peer is not a member
   * @param unreachable the members that at least one other member cannot reach
   */
  public record ClusterMembers(Set<PeerId> members, Set<PeerId> unreachable) {
    public ClusterMembers {
      members = Set.copyOf(members);
      unreachable = Set.copyOf(unreachable);
    }
  }

  /** The effects that the host has to carry out. */
  public sealed interface Effect {
    /** The verdict on whether this peer may write has changed, or its reason has. */
    record VerdictChanged(Verdict verdict) implements Effect {}

    /** Remove these members from the cluster, because the majority side has lost them. */
    record RemoveMembers(Set<PeerId> members) implements Effect {
      public RemoveMembers {
        members = Set.copyOf(members);
      }
    }
  }

  private final PeerId self;
  private final long readOnlyAfterMillis;
  private final long agreementMillis;
  private final long removeAfterMillis;

  /** When the side lost each member that is lost now. */
  private final Map<PeerId, Long> lostAtMillis = new HashMap<>();

  private long noRemovalUntilMillis = Long.MIN_VALUE;
  private Input latest =
      new Input(
          0,
          Set.of(),
          new Connectivity(Set.of(), Map.of(), Map.of(), Set.of(), true),
          new ClusterMembers(Set.of(), Set.of()));
  private Side side = Side.NONE;
  private Verdict verdict = Verdict.NOT_JUDGED;

  /** When {@link #side}, the registry or the cluster last changed, or when a pause last ended. */
  private long changedAtMillis;

  /** When this peer was last on the majority side. */
  private long onMajoritySideAtMillis;

  /**
   * Creates the judge of {@code self}.
   *
   * @param readOnlyAfterMillis how long a peer may go on writing after it has left the majority
   *     side
   * @param agreementMillis how long peers may take to notice the same failure ({@link
   *     dev.mesh.protocols.heartbeat.HeartbeatSettings#agreement}); until then, they must not
   *     remove each other
   * @param removeAfterMillis how long a lost member stays in the cluster ({@link
   *     dev.mesh.protocols.heartbeat.HeartbeatSettings#removalDelay})
   */
  public PartitionJudge(
      PeerId self, long readOnlyAfterMillis, long agreementMillis, long removeAfterMillis) {
    if (readOnlyAfterMillis < 0 || agreementMillis < 0 || removeAfterMillis < 0) {
      throw new IllegalArgumentException(
          "read-only after %d ms, agreement within %d ms, removal after %d ms: none may be negative"
              .formatted(readOnlyAfterMillis, agreementMillis, removeAfterMillis));
    }
    this.self = self;
    this.readOnlyAfterMillis = readOnlyAfterMillis;
    this.agreementMillis = agreementMillis;
    this.removeAfterMillis = removeAfterMillis;
  }

  /**
   * Judges the situation. Call it whenever something has changed, and every {@link
   * #INTERVAL_MILLIS} unless {@link #isSettled}.
   */
  public List<Effect> handle(Input input) {
    observe(input);
    trackLosses(input.nowMillis());
    List<Effect> effects = new ArrayList<>();
    Verdict next = nextVerdict();
    if (!next.equals(verdict)) {
      verdict = next;
      effects.add(new Effect.VerdictChanged(next));
    }
    Set<PeerId> lost = membersToRemove();
    if (!lost.isEmpty()) {
      effects.add(new Effect.RemoveMembers(lost));
    }
    return effects;
  }

  /** Returns what this peer may do now. */
  public Verdict verdict() {
    return verdict;
  }

  /**
   * Returns the registered peers that go on together, see {@link Side}. They are the majority side
   * if they are a majority of the registry.
   */
  public Set<PeerId> side() {
    return side.peers();
  }

  /**
   * Returns the cluster members that this peer can work with: itself and, if it belongs to {@link
   * #side}, all members that are not lost.
   */
  public Set<PeerId> reachable() {
    Set<PeerId> reachable = new HashSet<>(Set.of(self));
    if (belongsToSide()) {
      reachable.addAll(latest.cluster().members());
      reachable.removeIf(this::isLost);
    }
    return reachable;
  }

  /**
   * Returns whether the judge needs no periodic calls: this peer is on the majority side, which has
   * lost no member.
   */
  public boolean isSettled() {
    return isOnMajoritySide()
        && latest.cluster().unreachable().isEmpty()
        && latest.cluster().members().stream().noneMatch(this::isLost);
  }

  private void observe(Input input) {
    if (isOnMajoritySide()) {
      onMajoritySideAtMillis = input.nowMillis(); // on the majority side until this input
    }
    if (!isSettled() && input.nowMillis() - latest.nowMillis() > PAUSE_MILLIS) {
      noRemovalUntilMillis = input.nowMillis() + RETURN_GRACE_MILLIS;
    }
    boolean registryChanged = !input.registry().equals(latest.registry());
    boolean changed = registryChanged || !input.cluster().equals(latest.cluster());
    if (registryChanged || !input.connectivity().equals(latest.connectivity())) {
      Side found = Side.of(input.registry(), input.connectivity());
      changed |= !found.peers().equals(side.peers());
      side = found;
    }
    // A paused peer has observed nothing, so it cannot say that nothing has changed.
    boolean wasPaused = input.nowMillis() - latest.nowMillis() > INTERVAL_MILLIS + agreementMillis;
    if (changed || wasPaused) {
      changedAtMillis = input.nowMillis();
    }
    latest = input;
  }

  private void trackLosses(long nowMillis) {
    Set<PeerId> lost = new HashSet<>(latest.cluster().members());
    lost.removeIf(member -> !isLost(member));
    lostAtMillis.keySet().retainAll(lost);
    lost.forEach(member -> lostAtMillis.putIfAbsent(member, nowMillis));
    if (!isOnMajoritySide()) {
      noRemovalUntilMillis = nowMillis + RETURN_GRACE_MILLIS;
    }
  }

  private Verdict nextVerdict() {
    int registered = latest.registry().size();
    long now = latest.nowMillis();
    if (isOnMajoritySide()) {
      return Verdict.WRITABLE;
    } else if (verdict.writable() && mayStillWrite()) {
      return verdict;
    }
    int heard = countHeard();
    if (!latest.connectivity().inTouch()) {
      return Verdict.readOnly(
          "no majority of the other peers has answered since this peer was paused or cut off");
    } else if (!isMajority(heard)) {
      return Verdict.readOnly(
          "only %d of %d registered peers are in reach; writes need %d"
              .formatted(heard, registered, registered / 2 + 1));
    } else if (!isMajority(side().size())) {
      return Verdict.readOnly(
          "no majority of the %d registered peers hear each other".formatted(registered));
    }
    String why =
        side.unsteady().contains(self)
            ? "the links of this peer lose packets or are congested"
            : "the link between this peer and %s is cut"
                .formatted(cutOffFrom(side()).stream().map(PeerId::value).collect(joining(", ")));
    return new Verdict(
        false,
        now - changedAtMillis >= agreementMillis,
        why + ", and the other registered peers go on");
  }

  /** Counts the registered peers whose link with this peer is not cut, this peer included. */
  private int countHeard() {
    return latest.registry().size() - cutOffFrom(latest.registry()).size();
  }

  /**
   * Returns whether a peer that has left the majority side may write a little longer, because the
   * partition may heal in time. A peer whose process was paused gets no such grace period, because
   * the others may have continued without it.
   */
  private boolean mayStillWrite() {
    boolean isOutvoted = isMajority(countHeard()) && isMajority(side().size());
    long graceMillis = Math.max(readOnlyAfterMillis, isOutvoted ? agreementMillis : 0);
    return latest.connectivity().inTouch()
        && latest.nowMillis() - onMajoritySideAtMillis < graceMillis;
  }

  /**
   * Returns the members that the majority side has lost. If there are none, returns one member that
   * the cluster has long reported as unreachable, if any. Such a member answers heartbeats and
   * nothing else, and the cluster admits nobody until that member is removed. An unsteady member
   * goes first, because the cluster also reports the sound members that it does not reach.
   */
  private Set<PeerId> membersToRemove() {
    boolean hasWorseLinks = side().contains(self) && !side.core().contains(self);
    if (!isOnMajoritySide() || hasWorseLinks || latest.nowMillis() < noRemovalUntilMillis) {
      return Set.of();
    }
    long unchangedMillis = latest.nowMillis() - changedAtMillis;
    Set<PeerId> lost = new HashSet<>(lostAtMillis.keySet());
    lost.removeIf(member -> latest.nowMillis() - lostAtMillis.get(member) < removeAfterMillis);
    lost.removeIf(member -> unchangedMillis < agreementMillis && !isUnheardBySide(member));
    if (lostAtMillis.isEmpty() && unchangedMillis >= CLUSTER_ONLY_LOSS_FACTOR * agreementMillis) {
      latest.cluster().unreachable().stream()
          .max(PeerId::compareTo)
          .map(last -> lastUnsteadyMember().orElse(last))
          .ifPresent(lost::add);
    }
    lost.remove(self);
    return lost;
  }

  private Optional<PeerId> lastUnsteadyMember() {
    return side.unsteady().stream()
        .filter(latest.cluster().members()::contains)
        .max(PeerId::compareTo);
  }

  /**
   * Returns whether the side has lost a member. For registered members, the heartbeats decide. The
   * cluster's failure detector decides for other members, such as the old actor system of a peer
   * that has started again elsewhere.
   */
  private boolean isLost(PeerId member) {
    return latest.registry().contains(member)
        ? !side().contains(member)
        : latest.cluster().unreachable().contains(member);
  }

  private boolean isUnheardBySide(PeerId peer) {
    return side().stream().allMatch(one -> latest.connectivity().doesNotHear(one, peer));
  }

  private boolean isOnMajoritySide() {
    return latest.connectivity().inTouch() && belongsToSide() && isMajority(side().size());
  }

  private boolean belongsToSide() {
    return latest.registry().contains(self) ? side().contains(self) : cutOffFrom(side()).isEmpty();
  }

  private boolean isMajority(int peers) {
    return !latest.registry().isEmpty() && Quorum.isMajority(peers, latest.registry().size());
  }

  /** Returns those of {@code peers} whose link with this peer is cut, in either direction. */
  private Set<PeerId> cutOffFrom(Set<PeerId> peers) {
    Set<PeerId> cutOff = new TreeSet<>(peers);
    cutOff.remove(self);
    cutOff.removeIf(peer ->
        latest.connectivity().live().contains(peer) && !latest.connectivity().isCut(self, peer));
    return cutOff;
  }
}
