package dev.mesh.groups;

import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.groups.link.LinkMessage;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.raftlog.HeldReplicas.Held;
import dev.mesh.persistence.raftlog.LogWriter;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;

/** Recovers this peer's replicas from its store. Reads the disk. */
final class ReplicaOpener {
  private final ReplicaManager.Environment environment;
  private final RaftLogStore logs;
  private final ReplicaStreams streams;
  private final Consumer<GroupStatus> statusListener;

  ReplicaOpener(
      ReplicaManager.Environment environment,
      RaftLogStore logs,
      ReplicaStreams streams,
      Consumer<GroupStatus> statusListener) {
    this.environment = environment;
    this.logs = logs;
    this.streams = streams;
    this.statusListener = statusListener;
  }

  /**
   * Opens a replica with the state that is on disk. Without such a state, the replica is empty.
   *
   * @param name the group's name
   * @param local the entry point for proposals from this JVM
   */
  Behavior<GroupMessage> open(
      GroupId group, String name, Held held, List<Discard> discards, LocalReplica local) {
    Recovery recovery = new Recovery(held.bootstrap());
    LogWriter log = logs.open(group, recovery::add);
    StateMachine machine = environment.machines().open(group, name, discards);
    RecoveredState recovered =
        recovery
            .recovered(appliedMark(machine, recovery))
            .without(Set.copyOf(environment.admission().mesh().forgotten()));
    SplittableRandom random = new SplittableRandom();
    Raft raft =
        new Raft(
            environment.self(),
            held.incarnation(),
            environment.settings().raft(),
            recovered,
            bound -> random.nextInt(bound));
    return RaftReplica.create(
        new RaftReplica.Parts(
            group,
            environment.self(),
            raft,
            new RaftReplica.Storage(environment.store(), log, machine, recovered.machine()),
            transport(group, held.incarnation()),
            local,
            environment.machines().leaderService(group, name, machine),
            environment.machines().openingCommands(group, name, machine),
            statusListener),
        environment.settings());
  }

  private RaftTransport transport(GroupId group, long incarnation) {
    return new RaftTransport() {
      @Override
      public void send(PeerId to, Message message) {
        if (!isLeaderMessage(message) || environment.host().writeRefusal().isEmpty()) {
          streams.send(to, new LinkMessage(group, incarnation, message));
        }
      }

      @Override
      public void onShortHeartbeat(Optional<Consumer<RaftEnvelope>> receiver) {
        streams.onShortHeartbeat(group, receiver);
      }
    };
  }

  /**
   * Returns whether the message is of a kind that only leaders and candidates send. A read-only
   * peer does not send such messages, because it must not lead: callers beyond a network partition
   * could not reach it, even if its streams still work. The peer still acts as a follower and
   * votes.
   */
  private static boolean isLeaderMessage(Message message) {
    return message instanceof Message.AppendEntries
        || message instanceof Message.ShortHeartbeat
        || message instanceof Message.InstallSnapshot
        || message instanceof Message.PreVoteRequest
        || message instanceof Message.VoteRequest
        || message instanceof Message.TimeoutNow;
  }

  /**
   * Returns the last entry that the machine has applied, with its term and membership. The term and
   * membership come from the log. If the machine has applied nothing since the last installed
   * snapshot, they come from that snapshot.
   */
  static SnapshotMark appliedMark(StateMachine machine, Recovery recovery) {
    long index = machine.appliedIndex();
    return Optional.of(machine.snapshotMetadata())
        .filter(metadata -> !metadata.isEmpty())
        .map(SnapshotMark::fromBytes)
        .filter(mark -> mark.index() == index)
        .orElseGet(() -> recovery.markAt(index));
  }
}
