package dev.mesh.groups.admin;

import static dev.mesh.groups.calls.GroupChangeException.Reason.CONFLICT;

import dev.mesh.failures.Failures;
import dev.mesh.groups.admin.GroupOperations.Outcome;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Changes a group's members for an operator, in single safe steps: a new member catches up as a
 * learner before it becomes a voter (Ongaro's Raft thesis, §4.2.1). A stage may fail with {@link
 * GroupChangeException}, or with any other failure of {@link GroupAdmin}. Thread-safe.
 */
public final class MembershipChanges {
  /**
   * How long a new member may take to catch up. Shorter than the time that clients wait for an
   * answer.
   */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration CATCH_UP_INTERVAL = Duration.ofMillis(200);

  /** The time in which a transfer of the balancer ends, with the default election time-out. */
  private static final Duration OTHER_TRANSFER = Duration.ofMillis(1200);

  private final GroupAdmin admin;
  private final OpenCalls calls;
  private final Duration catchUpTimeout;
  private final Duration catchUpInterval;

  MembershipChanges(GroupAdmin admin, ClassicActorSystemProvider system) {
    this(admin, system, CATCH_UP_TIMEOUT, CATCH_UP_INTERVAL);
  }

  /**
   * @param catchUpTimeout how long {@link #add} waits for a new member to catch up with the log
   * @param catchUpInterval how often {@link #add} checks the new member's progress
   */
  MembershipChanges(
      GroupAdmin admin,
      ClassicActorSystemProvider system,
      Duration catchUpTimeout,
      Duration catchUpInterval) {
    this.admin = admin;
    this.calls = OpenCalls.get(system);
    this.catchUpTimeout = catchUpTimeout;
    this.catchUpInterval = catchUpInterval;
  }

  /** Makes a peer a voter. If it does not catch up in time, it remains a learner. */
  public CompletionStage<Outcome> add(GroupId group, PeerId peer) {
    return stableStatus(group)
        .thenCompose(status -> {
          Membership members = status.members();
          if (members.isVoter(peer)) {
            return completed(Outcome.UNCHANGED);
          } else if (members.isMember(peer)) {
            return promote(group, peer);
          }
          Membership next = new Membership(members.voters(), with(members.learners(), peer));
          return admin.reconfigure(group, next).thenCompose(index -> promote(group, peer));
        });
  }

  private CompletionStage<Outcome> promote(GroupId group, PeerId peer) {
    return calls
        .repeat(catchUpInterval)
        .within(catchUpTimeout)
        .until(
            outcome -> outcome == Outcome.VOTER,
            () -> admin.status(group).thenCompose(status -> promote(status, peer)));
  }

  private CompletionStage<Outcome> promote(GroupStatus status, PeerId peer) {
    Membership members = status.members();
    if (status.isCaughtUp(peer) && status.configuration().committed()) {
      Membership next =
          new Membership(with(members.voters(), peer), without(members.learners(), peer));
      return admin.reconfigure(status.group(), next).thenApply(index -> Outcome.VOTER);
    } else if (!members.isMember(peer)) {
      throw conflict(
          "another change has removed %s from %s again".formatted(peer, status.group().describe()));
    }
    return completed(Outcome.LEARNER);
  }

  public CompletionStage<Outcome> remove(GroupId group, PeerId peer) {
    return stableStatus(group)
        .thenCompose(status -> {
          Membership members = status.members();
          if (!members.isMember(peer)) {
            throw notAMember(group, peer, members);
          } else if (members.voters().equals(List.of(peer))) {
            throw conflict(
                "%s is the only voter of %s; add another voter first"
                    .formatted(peer, group.describe()));
          }
          Membership next =
              new Membership(without(members.voters(), peer), without(members.learners(), peer));
          return admin.reconfigure(group, next).thenApply(index -> Outcome.REMOVED);
        });
  }

  /** Makes a voter the leader. Tries once more if another transfer or an election was faster. */
  public CompletionStage<Outcome> transfer(GroupId group, PeerId peer) {
    return admin
        .status(group)
        .thenCompose(status -> {
          if (!status.members().isVoter(peer)) {
            throw notAMember(group, peer, status.members());
          } else if (status.replica().equals(peer)) {
            return completed(Outcome.UNCHANGED);
          }
          return admin
              .transfer(group, peer)
              .exceptionallyCompose(failure -> transferAgain(status, peer, failure))
              .thenApply(done -> Outcome.LEADER);
        });
  }

  private CompletionStage<Void> transferAgain(GroupStatus before, PeerId peer, Throwable failure) {
    if (!(Failures.unwrap(failure) instanceof GroupChangeException refusal)) {
      return CompletableFuture.failedStage(failure);
    }
    return calls
        .after(OTHER_TRANSFER, (why, uncertain) -> refusal, () -> admin.status(before.group()))
        .thenCompose(now ->
            now.replica().equals(before.replica())
                ? CompletableFuture.failedStage(refusal)
                : admin.transfer(before.group(), peer));
  }

  /** Returns the group's status; fails while another change of its members is under way. */
  private CompletionStage<GroupStatus> stableStatus(GroupId group) {
    return admin
        .status(group)
        .thenApply(status -> {
          if (!status.configuration().committed()) {
            throw conflict(
                "a change of the members of %s is under way; try again in a moment"
                    .formatted(group.describe()));
          }
          return status;
        });
  }

  private static GroupChangeException notAMember(GroupId group, PeerId peer, Membership members) {
    return conflict(
        "%s is no %s of %s, which has the voters %s and the learners %s"
            .formatted(
                peer,
                members.isMember(peer) ? "voter" : "member",
                group,
                members.voters(),
                members.learners()));
  }

  private static GroupChangeException conflict(String message) {
    return new GroupChangeException(CONFLICT, message);
  }

  private static CompletionStage<Outcome> completed(Outcome outcome) {
    return CompletableFuture.completedStage(outcome);
  }

  private static List<PeerId> with(List<PeerId> peers, PeerId added) {
    List<PeerId> more = new ArrayList<>(peers);
    more.add(added);
    return more;
  }

  private static List<PeerId> without(List<PeerId> peers, PeerId removed) {
    return peers.stream().filter(peer -> !peer.equals(removed)).toList();
  }
}
