package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The vote on a suspected peer. The suspect has failed when a majority of its observers finds it
 * silent. Observers that have failed themselves do not count. If all peers observe each other, the
 * suspect is included in the number of voters, so a majority of all live peers must agree.
 *
 * <p>A vote is valid for the length of one time-out, and only for the incarnation that is suspected
 * now.
 */
final class FailureQuorum {
  private final PeerId self;
  private final long timeoutNanos;
  private final OwnIncarnation own;
  private final LocalHealth localHealth;
  private final HealthBroadcasts broadcasts;
  private final ObservedPeers observed;
  private ObserverRings rings = ObserverRings.NONE;

  FailureQuorum(
      PeerId self,
      long timeoutNanos,
      OwnIncarnation own,
      LocalHealth localHealth,
      HealthBroadcasts broadcasts,
      ObservedPeers observed) {
    this.self = self;
    this.timeoutNanos = timeoutNanos;
    this.own = own;
    this.localHealth = localHealth;
    this.broadcasts = broadcasts;
    this.observed = observed;
  }

  void updatePeers(ObserverRings latest) {
    rings = latest;
  }

  /**
   * Returns whether {@code peer} has been silent for the time-out, extended by {@link LocalHealth}.
   */
  boolean isSilent(ObservedPeer peer, long nowNanos) {
    return peer.silenceNanos(nowNanos) >= timeoutNanos * (1 + localHealth.score());
  }

  /**
   * Returns the messages that ask the suspect's other observers to confirm its silence. Skips
   * observers that are accused themselves.
   */
  List<Effect> askOthersAbout(PeerId suspect) {
    Incarnation suspected = broadcasts.latest(suspect).orElseThrow().incarnation();
    Heartbeat question = new Heartbeat.AskConfirmation(self, own.current(), suspect, suspected);
    return rings.observersOf(suspect).stream()
        .filter(observer -> !observer.equals(self) && !broadcasts.isAccused(observer))
        .<Effect>map(observer -> new Effect.Send(observer, question))
        .toList();
  }

  /**
   * Answers the question of another observer. Returns empty if this peer does not observe the
   * suspect, or if the question is about a later {@link Incarnation#life} of the suspect than this
   * peer knows.
   */
  Optional<Effect> answer(Heartbeat.AskConfirmation question, long nowNanos) {
    PeerId suspect = question.suspect();
    Incarnation asked = question.suspectIncarnation();
    ObservedPeer peer = observed.get(suspect);
    Optional<Incarnation> known = broadcasts.latest(suspect).map(HealthUpdate::incarnation);
    if (peer == null || known.filter(it -> it.life() >= asked.life()).isEmpty()) {
      return Optional.empty();
    }
    boolean isRefuted = known.get().compareTo(asked) > 0;
    boolean silent = !isRefuted && isSilent(peer, nowNanos);
    return Optional.of(
        new Effect.Send(
            question.from(),
            new Heartbeat.Confirmation(self, own.current(), suspect, asked, silent)));
  }

  /** Counts another observer's answer and returns whether the suspect has now failed. */
  boolean count(Heartbeat.Confirmation answer, long nowNanos) {
    PeerId suspect = answer.suspect();
    ObservedPeer peer = observed.get(suspect);
    boolean isCurrent =
        broadcasts
            .latest(suspect)
            .filter(it -> it.incarnation().equals(answer.suspectIncarnation()))
            .filter(it -> it.health() == Health.SUSPECT)
            .isPresent();
    if (peer == null || !isCurrent) {
      return false;
    }
    if (!answer.silent()) {
      peer.denySilence(answer.from());
      return false;
    }
    return confirm(suspect, answer.from(), nowNanos);
  }

  /** Counts a vote against an observed suspect and returns whether the suspect has now failed. */
  boolean confirm(PeerId suspect, PeerId by, long nowNanos) {
    ObservedPeer peer = observed.get(suspect);
    peer.confirmSilence(by, nowNanos);
    Set<PeerId> confirmedBy = peer.confirmedSince(nowNanos - timeoutNanos);
    return isSilent(peer, nowNanos) && isMajority(confirmedBy, suspect);
  }

  private boolean isMajority(Set<PeerId> confirmedBy, PeerId suspect) {
    Set<PeerId> voters = new TreeSet<>(rings.observersOf(suspect));
    voters.removeIf(observer -> broadcasts.is(observer, Health.FAILED));
    int votes = (int) confirmedBy.stream().filter(voters::contains).count();
    if (rings.isFullMesh()) {
      voters.add(suspect);
    }
    return Quorum.isMajority(votes, voters.size());
  }
}
