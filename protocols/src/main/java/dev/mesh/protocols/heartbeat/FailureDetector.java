package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds failed peers by pings, suspicion and confirmation: SWIM (Das et al. 2002, §4) with the
 * local health of Lifeguard (Dadgar et al. 2017) and the observers of Rapid (Suresh et al. 2018).
 *
 * <p>The observers of a peer ping it once in each interval. While a ping is unanswered or there are
 * urgent updates to spread, they ping at each tick. Silence has two consequences:
 *
 * <ul>
 *   <li><b>The link counts as cut</b> after half the time-out. All peers learn which links are cut,
 *       because that decides who may write ({@link dev.mesh.protocols.partition.PartitionJudge}).
 *   <li><b>The peer is suspected</b> after the time-out. The observer asks the peer's other
 *       observers, and declares the peer failed when a majority of the observers agrees. The
 *       accused peer refutes the accusation by raising its incarnation. If a peer restarts, its
 *       earlier life (the previous run of its process) counts as failed.
 * </ul>
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>which peers observe which: {@link ObserverRings};
 *   <li>who confirms a failure: {@link FailureQuorum};
 *   <li>what an update changes: {@link HealthLearner};
 *   <li>which of two updates wins: {@link HealthUpdate};
 *   <li>how updates spread: {@link HealthBroadcasts};
 *   <li>how this peer refutes an accusation: {@link OwnIncarnation};
 *   <li>cut links: {@link LinkStateTable}, and {@link StoppedPeers};
 *   <li>links that lose packets or are congested: {@link Lateness};
 *   <li>probes of a peer that may only be busy: {@link ObservedPeer#markProbeHeard};
 *   <li>when the connections to a silent peer are replaced: {@link ReconnectTimer};
 *   <li>longer time-outs while this peer is slow: {@link LocalHealth};
 *   <li>pauses of this process: {@link PauseDetector};
 *   <li>false accusers: {@link FalseAccusations};
 *   <li>invalid messages: {@link HeartbeatRules}.
 * </ul>
 *
 * <p>In a small mesh, where all peers observe each other, a minority cannot declare anybody failed.
 * In a larger mesh, a minority can declare a peer failed if the minority contains most of that
 * peer's observers. This does no harm: the consequences of a failure are committed by Raft groups,
 * and the accused peer refutes the accusation when the link is back.
 *
 * <p>Not thread-safe. Holds one entry for each observed and each accused peer.
 */
public final class FailureDetector {

  /** The inputs of the detector. Times are nanoseconds of a monotonic clock. */
  public sealed interface Input {
    long nowNanos();

    /** Must come every {@link HeartbeatSettings#tick}. */
    record Tick(long nowNanos) implements Input {}

    /** The mesh consists of the peers in {@code rings}, this one included. */
    record PeersChanged(long nowNanos, ObserverRings rings) implements Input {}

    /** These registered peers have announced their stop, and are not part of the rings. */
    record PeersStopped(long nowNanos, Set<PeerId> peers) implements Input {}

    /**
     * A peer of the mesh is known to have started the given life (a run of its process) or a later
     * one.
     */
    record PeerKnown(long nowNanos, PeerId peer, long life) implements Input {}

    record Received(long nowNanos, Heartbeat message) implements Input {}

    /** A {@link Effect.Probe} of another peer has arrived, or the answer to one of this peer. */
    record ProbeHeard(long nowNanos, PeerId from) implements Input {}

    /**
     * This peer may write from now on, or may no longer write. The detector reports the change to
     * the other peers.
     */
    record VerdictChanged(long nowNanos, boolean writable) implements Input {}

    /**
     * All peers understand the grades of links (feature level 2), so the detector reports them from
     * now on. Earlier, peers of two releases would find different majority sides.
     */
    record GradesAllowed(long nowNanos) implements Input {}
  }

  /** The messages that the host has to send, and the findings of the detector. */
  public sealed interface Effect {
    record Send(PeerId to, Heartbeat message) implements Effect {}

    /** Ask for a sign of life over another channel than that of the heartbeats. */
    record Probe(PeerId to) implements Effect {}

    /** Replace the connections to a silent peer, so that they work at once after a repair. */
    record Reconnect(PeerId to) implements Effect {}

    /**
     * The peer is up: it was seen for the first time, has restarted, or has refuted an accusation.
     */
    record PeerAlive(PeerId peer, Incarnation incarnation) implements Effect {}

    /** The peer was silent for the time-out, as {@code by} observed. */
    record PeerSuspected(PeerId peer, Incarnation incarnation, PeerId by) implements Effect {}

    /**
     * The peer has failed.
     *
     * @param by the peer that declared the failure
     * @param confirmedBy the observers that agreed; empty if {@code by} is another peer
     */
    record PeerFailed(PeerId peer, Incarnation incarnation, PeerId by, Set<PeerId> confirmedBy)
        implements Effect {}

    /** This peer was suspected and has refuted the suspicion. */
    record SuspicionRefuted(Incarnation accused, PeerId by) implements Effect {}

    /** This peer was declared failed in its present life, and has refuted the accusation. */
    record FailureRefuted(Incarnation accused, PeerId by) implements Effect {}

    /**
     * {@code by} has accused a peer, which has refuted the accusation.
     *
     * @param accusesMost whether {@code by} has recently accused most peers that it observes
     */
    record FalseAccusation(PeerId accused, PeerId by, boolean accusesMost) implements Effect {}

    /** A message was ignored, because no correct peer sends it. */
    record MessageRefused(PeerId from, String why) implements Effect {}
  }

  /** The health of a peer, from good to bad. */
  public enum Health {
    UP,
    SUSPECT,
    FAILED
  }

  private final PeerId self;
  private final long intervalNanos;
  private final long timeoutNanos;
  private final PauseDetector pauses;
  private final LocalHealth localHealth = new LocalHealth();
  private final HealthBroadcasts broadcasts = new HealthBroadcasts();
  private final LinkStateTable links;
  private final OwnIncarnation own;
  private final ObservedPeers observed;
  private final StoppedPeers stopped;
  private final FailureQuorum quorum;
  private final HealthLearner learner;
  private final List<Effect> effects = new ArrayList<>();
  private ObserverRings rings = ObserverRings.NONE;
  private long intervalStartNanos;
  private boolean areGradesAllowed;

  /**
   * Creates the detector of {@code self}.
   *
   * @param life grows with each start of this peer
   */
  public FailureDetector(PeerId self, long life, HeartbeatSettings settings) {
    this.self = self;
    this.own = new OwnIncarnation(life);
    this.links = new LinkStateTable(self, life);
    this.intervalNanos = settings.interval().toNanos();
    this.timeoutNanos = settings.timeout().toNanos();
    this.pauses = new PauseDetector(settings.tick().toNanos(), intervalNanos);
    this.observed = new ObservedPeers(timeoutNanos / 2);
    this.stopped = new StoppedPeers(timeoutNanos / 2);
    this.quorum = new FailureQuorum(self, timeoutNanos, own, localHealth, broadcasts, observed);
    this.learner =
        new HealthLearner(self, timeoutNanos, own, localHealth, broadcasts, observed, effects);
  }

  public List<Effect> handle(Input input) {
    effects.clear();
    long now = input.nowNanos();
    excuseOwnPause(now);
    switch (input) {
      case Input.Tick _ -> tick(now);
      case Input.PeersChanged it -> updatePeers(it.rings(), now);
      case Input.PeersStopped it -> stopped.update(it.peers(), now);
      case Input.PeerKnown it -> learner.meet(it.peer(), Incarnation.first(it.life()), now);
      case Input.Received it -> receive(it.message(), now);
      case Input.ProbeHeard it ->
          Optional.ofNullable(observed.get(it.from())).ifPresent(peer -> peer.markProbeHeard(now));
      case Input.VerdictChanged it -> links.updateWritable(it.writable());
      case Input.GradesAllowed _ -> areGradesAllowed = true;
    }
    return List.copyOf(effects);
  }

  /** Returns the health of the other peers that this peer observes or that were ever accused. */
  public Map<PeerId, Health> health() {
    Map<PeerId, Health> health = broadcasts.health();
    health.remove(self);
    return health;
  }

  /** Returns the peers of the mesh that have not failed, this one included. */
  public Set<PeerId> livePeers() {
    Set<PeerId> live = new TreeSet<>(rings.peers());
    live.removeIf(peer -> broadcasts.is(peer, Health.FAILED));
    return live;
  }

  /**
   * Returns, for each peer, the peers that it does not hear; empty unless all peers observe each
   * other.
   */
  public Map<PeerId, Set<PeerId>> unheard() {
    return links.unheard();
  }

  /** Returns, for each peer, the {@link LinkReport#grades} that it reports. */
  public Map<PeerId, Map<PeerId, Integer>> grades() {
    return links.grades();
  }

  /**
   * Returns the peers that report themselves as writable; empty unless all peers observe each
   * other.
   */
  public Set<PeerId> writable() {
    return links.writable();
  }

  /**
   * Returns whether a majority has answered this peer since its last pause. Messages that were sent
   * during the pause do not count, because the others may have given up on this peer meanwhile. In
   * a mesh that is too large for all peers to observe each other, this peer must also hear a
   * majority of the peers that it observes.
   */
  public boolean isInTouch(long nowNanos) {
    int all = 1 + observed.ids().size();
    int heard = all - observed.unheard(nowNanos).size();
    return pauses.hasRecovered() && (rings.isFullMesh() || Quorum.isMajority(heard, all));
  }

  /**
   * Returns the score of {@link LocalHealth}: 0 if this peer is healthy, and higher if this peer
   * itself seems to be slow.
   */
  public int localHealth() {
    return localHealth.score();
  }

  /** Returns what is known about each peer in {@link #health}. */
  public List<PeerObservation> observations(long nowNanos) {
    return health().keySet().stream()
        .map(peer -> broadcasts.latest(peer).orElseThrow())
        .map(it -> PeerObservation.of(it, Optional.ofNullable(observed.get(it.peer())), nowNanos))
        .toList();
  }

  private void updatePeers(ObserverRings latest, long now) {
    rings = latest;
    quorum.updatePeers(latest);
    int retransmissions = HeartbeatSettings.retransmissions(latest.size());
    broadcasts.updatePeers(latest, retransmissions);
    links.updatePeers(latest, retransmissions);
    observed.updatePeers(latest.subjectsOf(self), now);
    learner.updatePeers(latest);
    reportLinks(now);
  }

  private void reportLinks(long now) {
    Set<PeerId> unheard = observed.unheard(now);
    stopped
        .unheard(now)
        .limit(Math.max(0, LinkReport.MAX_UNHEARD - unheard.size()))
        .forEach(unheard::add);
    links.updateOwn(unheard, reportsGrades() ? observed.grades() : Map.of());
  }

  private boolean reportsGrades() {
    return areGradesAllowed && rings.isFullMesh();
  }

  /**
   * Subtracts a pause of this peer from the silence of all others, so that the pause causes no
   * false accusations.
   */
  private void excuseOwnPause(long now) {
    long pauseNanos = pauses.detectPause(now);
    if (pauseNanos > 0) {
      observed.all().forEach(peer -> peer.excusePause(pauseNanos, now));
      intervalStartNanos = Math.min(now, intervalStartNanos + pauseNanos);
      localHealth.worsen();
    }
  }

  private void tick(long now) {
    boolean isIntervalOver = pauses.tick(now) || now - intervalStartNanos >= intervalNanos;
    if (isIntervalOver) {
      endInterval(now);
    }
    pauses.checkAnswers(observed.all()); // a peer that observes no other needs no answer
    observed.all().forEach(peer -> peer.lateness().tick(now));
    reportLinks(now);
    observed.tickReconnects(now).forEach(peer -> effects.add(new Effect.Reconnect(peer)));
    observed.toProbe(now).forEach(peer -> effects.add(new Effect.Probe(peer)));
    boolean pingAll =
        isIntervalOver || !pauses.hasRecovered() || broadcasts.hasUrgentNews() || links.hasNews();
    observed.forEach((id, peer) -> check(id, peer, pingAll, now));
  }

  private void endInterval(long now) {
    long missed = observed.countOwing(peer -> broadcasts.is(peer, Health.UP));
    localHealth.endInterval(observed.countAliveSince(intervalStartNanos), missed);
    intervalStartNanos = now;
  }

  /**
   * Checks one observed peer: suspects it if it is silent, pings it if a ping is due, and asks the
   * other observers if it is a suspect.
   */
  private void check(PeerId id, ObservedPeer peer, boolean pingNow, long now) {
    Optional<HealthUpdate> known = broadcasts.latest(id);
    boolean isSilent = known.isPresent() && quorum.isSilent(peer, now);
    if (isSilent && known.get().health() == Health.UP) {
      learner.learn(
          new HealthUpdate(id, known.get().incarnation(), Health.SUSPECT, self), true, now);
    }
    boolean pingAgain = peer.owesAnswer() && peer.silenceNanos(now) < 2 * timeoutNanos;
    if (pingNow || pingAgain || (reportsGrades() && peer.lateness().needsPing(now))) {
      peer.markPinged(now);
      send(id, new Heartbeat.Ping(self, own.current(), now, broadcasts.takeFor(id), links.take()));
      if (isSilent && broadcasts.is(id, Health.SUSPECT)) {
        if (quorum.confirm(id, self, now)) {
          learner.declareFailed(id, now);
        }
        effects.addAll(quorum.askOthersAbout(id));
      }
    }
  }

  private void receive(Heartbeat message, long now) {
    PeerId from = message.from();
    Optional<String> fault = HeartbeatRules.findFault(message);
    fault.ifPresent(why -> effects.add(new Effect.MessageRefused(from, why)));
    if (from.equals(self) || fault.isPresent()) {
      return;
    }
    learner.meet(from, message.incarnation(), now);
    Optional<HealthUpdate> sender = broadcasts.latest(from);
    if (sender.isPresent() && message.incarnation().life() < sender.get().incarnation().life()) {
      return; // sent before the sender's latest restart
    }
    stopped.markMessage(from, now);
    ObservedPeer peer = observed.get(from);
    boolean isLinkBack = peer != null && !observed.isHeard(peer, now);
    if (peer != null) {
      peer.markMessage(now);
    }
    if (isLinkBack) { // tell all peers now: they may need this link for a majority
      reportLinks(now);
      observed.forEach((id, each) -> check(id, each, true, now));
    }
    message.links().forEach(links::receive);
    message.updates().forEach(broadcasts::correct);
    message.updates().forEach(update -> learner.learn(update, true, now));
    if (peer != null && pauses.hasRecovered()) { // after a pause, accusations are justified
      message.updates().forEach(update -> learner.recordAccusation(from, update, now));
    }
    answer(message, peer, now);
  }

  /**
   * Answers a ping or a question, or counts an answer.
   *
   * @param sender null if this detector does not observe the sender
   */
  private void answer(Heartbeat message, ObservedPeer sender, long now) {
    switch (message) {
      case Heartbeat.Ping it -> {
        PeerId to = it.from();
        List<HealthUpdate> updates = broadcasts.takeFor(to);
        send(to, new Heartbeat.Pong(self, own.current(), it.sentAt(), updates, links.take()));
      }
      case Heartbeat.Pong it -> {
        if (sender != null && it.pingSentAt() <= now) {
          sender.markAnswer(it.pingSentAt(), now);
          pauses.checkAnswers(observed.all());
        }
      }
      case Heartbeat.AskConfirmation it -> quorum.answer(it, now).ifPresent(effects::add);
      case Heartbeat.Confirmation it -> {
        if (quorum.count(it, now)) {
          learner.declareFailed(it.suspect(), now);
        }
      }
    }
  }

  private void send(PeerId to, Heartbeat message) {
    effects.add(new Effect.Send(to, message));
  }

  /**
   * Checks what must hold between any two inputs.
   *
   * @throws IllegalStateException if an invariant is broken
   */
  public void checkInvariants() {
    for (PeerId peer : observed.ids()) {
      if (!rings.contains(peer)) {
        throw new IllegalStateException(self + " observes " + peer + ", which left the mesh");
      }
      if (!broadcasts.is(peer, Health.SUSPECT) && !observed.get(peer).confirmedBy().isEmpty()) {
        throw new IllegalStateException(
            self + " holds confirmations against " + peer + ", which is not suspected");
      }
    }
  }
}
