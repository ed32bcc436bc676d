package dev.mesh.groups.calls;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A request to one replica of a group, from another peer or this one. A {@link GroupRouter} sends
 * the calls of many clients together; each call has an id that the router chose.
 */
public sealed interface GroupCall extends WireMessage, GroupMessage {
  /** The group of the replica. A peer receives the calls for all its replicas at one actor. */
  GroupId group();

  /** A command with the id that its router gave it. */
  record Command(long id, Bytes bytes) {}

  /** Commits these commands in this order. */
  record Propose(GroupId group, List<Command> commands, ActorRef<Reply> replyTo)
      implements GroupCall {}

  /**
   * Asks for a read index: once a replica has applied the log up to this index, its state includes
   * every command acknowledged before the request. The same index is used for all calls in {@code
   * ids}.
   */
  record Read(GroupId group, List<Long> ids, ActorRef<Reply> replyTo) implements GroupCall {}

  /** Queries this replica's state machine once it has applied the entry {@code atLeast}. */
  record Query(GroupId group, long id, long atLeast, Bytes query, ActorRef<Reply> replyTo)
      implements GroupCall {}

  /** Asks any replica for its status. */
  record GetReplicaStatus(GroupId group, ActorRef<ReplicaStatus> replyTo) implements GroupCall {}

  /**
   * The status of a replica, whatever its role.
   *
   * @param status empty if the replica cannot be read
   * @param unreadableEntry for older builds: present if the replica has stopped and must be kept
   * @param stop why the replica has stopped; absent from older builds, see {@link #stopOfAnyBuild}
   */
  record ReplicaStatus(
      PeerId replica,
      Optional<GroupStatus> status,
      Optional<String> unreadableEntry,
      Optional<ReplicaStop> stop)
      implements WireMessage {
    public ReplicaStatus {
      stop = Objects.requireNonNullElse(stop, Optional.empty());
    }

    public static ReplicaStatus running(GroupStatus status) {
      return new ReplicaStatus(
          status.replica(), Optional.of(status), Optional.empty(), Optional.empty());
    }

    public static ReplicaStatus stopped(PeerId replica, ReplicaStop stop) {
      Optional<String> whyKept =
          Optional.of(stop.reason()).filter(any -> stop.cause() != Cause.DAMAGE);
      return new ReplicaStatus(replica, Optional.empty(), whyKept, Optional.of(stop));
    }

    /** Returns why the replica has stopped, as far as its build says; empty if it runs. */
    public Optional<ReplicaStop> stopOfAnyBuild() {
      if (status.isPresent() || stop.isPresent()) {
        return stop;
      }
      Cause cause = unreadableEntry.isPresent() ? Cause.UNREADABLE_ENTRY : Cause.UNKNOWN;
      return Optional.of(ReplicaStop.of(cause, unreadableEntry.orElse("")));
    }
  }

  /** Changes the group's members. The leader answers once the change is committed. */
  record Reconfigure(GroupId group, Membership next, ActorRef<AdminReply> replyTo)
      implements GroupCall {}

  /** Transfers the leadership to {@code to}. The leader answers once {@code to} leads. */
  record Transfer(GroupId group, PeerId to, ActorRef<AdminReply> replyTo) implements GroupCall {}

  /** Asks for the group's status; only the leader gives it. */
  record GetLeaderStatus(GroupId group, ActorRef<AdminReply> replyTo) implements GroupCall {}

  /** An answer to a request about the group itself. */
  sealed interface AdminReply extends WireMessage {}

  /**
   * The request was carried out.
   *
   * @param index the index of the new configuration in the group's log; 0 after a transfer of
   *     leadership
   */
  record Done(long index) implements AdminReply {}

  record LeaderStatus(GroupStatus status) implements AdminReply {}

  /**
   * The request was refused and has no effect.
   *
   * @param isLeader whether this replica leads, so that asking another one is of no use
   * @param leader the replica to ask instead, if it is known
   */
  record NotDone(boolean isLeader, Optional<PeerId> leader, String why) implements AdminReply {}

  /** An answer to clients' calls. */
  sealed interface Reply extends WireMessage {}

  /** The answer to one command or query. For a read it has the read index and no bytes. */
  record Answer(long id, long index, Bytes bytes) {}

  record Answers(List<Answer> answers) implements Reply {}

  /** These calls had no effect: ask {@code leader} instead, if it is known. */
  record NotLeader(List<Long> ids, Optional<PeerId> leader) implements Reply {}

  /** These calls had no effect, because the replica has too much to do. */
  record Overloaded(List<Long> ids, String why) implements Reply {}

  /** The outcome of these calls is unknown: leadership was lost before they were committed. */
  record Unknown(List<Long> ids) implements Reply {}
}
