package dev.mesh.groups;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Takes the place of a replica that has failed, or whose log or state cannot be read. It neither
 * votes nor leads, and leaves the files as they are: another version of the program may be able to
 * read them.
 *
 * <p>Once enough other replicas are up to date, this actor asks the group to remove this peer. The
 * files are then erased, and the peer joins again as a learner that copies the state of the others.
 *
 * <p>A damaged replica is replaced, and so is one whose disk cannot hold a snapshot beside it. The
 * latter is opened again if the group cannot spare it, because the disk may have room by then.
 * After any other {@link ReplicaStop} the data is sound, and a copy would stop in the same way. The
 * replica then waits for a restart, or for a discard.
 *
 * <p>In a mesh of two, the other replica alone cannot elect a leader, so the group cannot repair
 * itself. {@code mesh status} then tells the operator what to do.
 */
final class UnreadableReplica extends AbstractBehavior<GroupMessage> {
  /** The usual time between two checks whether the group can do without this replica. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  /**
   * The number of other up-to-date replicas needed before this replica is removed, so that the data
   * never depends on a single disk.
   */
  private static final int MIN_OTHER_COPIES = 2;

  /** The number of checks after which a replica that had no room is opened again. */
  static final int CHECKS_BEFORE_RETRY = 15;

  /** A message of this actor to itself. */
  sealed interface Event extends GroupMessage {}

  private enum Tick implements Event {
    CHECK
  }

  /**
   * The result of a check.
   *
   * @param status the group's status as the leader reports it; empty if no leader has answered
   */
  private record Checked(Optional<GroupStatus> status) implements Event {}

  /**
   * The dependencies of this actor.
   *
   * @param self this peer
   * @param checkInterval the time between two checks whether the group can do without this replica
   * @param manager erases the replica once that is safe
   */
  record Parts(
      GroupId group,
      PeerId self,
      GroupAdmin admin,
      Duration checkInterval,
      ActorRef<ReplicaManager.Command> manager,
      ReplicaStop stop) {}

  private final TimerScheduler<GroupMessage> timers;
  private final Parts parts;
  private int checks;

  static Behavior<GroupMessage> create(Parts parts) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new UnreadableReplica(context, timers, parts)));
  }

  private UnreadableReplica(
      ActorContext<GroupMessage> context, TimerScheduler<GroupMessage> timers, Parts parts) {
    super(context);
    this.timers = timers;
    this.parts = parts;
    if (parts.stop().cause() == ReplicaStop.Cause.DAMAGE || lacksRoom()) {
      checkLater();
    }
  }

  private boolean lacksRoom() {
    return parts.stop().cause() == ReplicaStop.Cause.NO_ROOM;
  }

  private void checkLater() {
    timers.startSingleTimer(Tick.CHECK, parts.checkInterval());
  }

  @Override
  public Receive<GroupMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(GroupCall.GetReplicaStatus.class, this::onGetReplicaStatus)
        .onMessage(GroupCall.class, this::onCall)
        .onMessage(ConfirmRemoval.class, request -> confirmRemoval())
        .onMessageEquals(Tick.CHECK, this::onCheck)
        .onMessage(Checked.class, this::onChecked)
        .onAnyMessage(ignored -> this) // Raft messages of other replicas
        .build();
  }

  private Behavior<GroupMessage> onGetReplicaStatus(GroupCall.GetReplicaStatus request) {
    request.replyTo().tell(GroupCall.ReplicaStatus.stopped(parts.self(), parts.stop()));
    return this;
  }

  private Behavior<GroupMessage> onCall(GroupCall call) {
    ReplicaProxy.refuse(call);
    return this;
  }

  private Behavior<GroupMessage> onCheck() {
    getContext()
        .pipeToSelf(
            parts.admin().status(parts.group()),
            (status, failure) -> new Checked(Optional.ofNullable(status)));
    return this;
  }

  private Behavior<GroupMessage> onChecked(Checked checked) {
    Optional<GroupStatus> stable =
        checked.status().filter(status -> status.configuration().committed());
    if (stable.filter(status -> !status.members().isVoter(parts.self())).isPresent()) {
      return confirmRemoval();
    } else if (stable.filter(this::hasEnoughOtherCopies).isPresent()) {
      Membership withoutSelf = stable.get().members().without(parts.self());
      getContext()
          .pipeToSelf(
              parts.admin().reconfigure(parts.group(), withoutSelf),
              (index, failure) -> failure == null ? Tick.CHECK : new Checked(Optional.empty()));
    } else if (lacksRoom() && ++checks >= CHECKS_BEFORE_RETRY) {
      parts.manager().tell(new ReplicaManager.Reopen(parts.group()));
    } else {
      checkLater();
    }
    return this;
  }

  private Behavior<GroupMessage> confirmRemoval() {
    parts.manager().tell(new ReplicaManager.RemovalConfirmed(parts.group()));
    return this;
  }

  private boolean hasEnoughOtherCopies(GroupStatus status) {
    List<PeerId> others = new ArrayList<>(status.members().voters());
    others.remove(parts.self());
    long upToDate =
        others.stream()
            .filter(peer -> peer.equals(status.replica()) || status.isCaughtUp(peer))
            .count();
    return upToDate >= MIN_OTHER_COPIES && Quorum.isMajority((int) upToDate, others.size());
  }
}
