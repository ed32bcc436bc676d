package dev.mesh.groups;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.raftlog.SegmentFiles;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the effects of a replica's Raft core. {@link #execute(Effect)} has one branch for
 * each kind of effect. Used by the {@link RaftReplica} alone.
 */
final class EffectExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(EffectExecutor.class);

  /** The parts of a replica that effects go to. */
  record Collaborators(
      RaftTimers timers,
      ClientRequests clients,
      AdminRequests admins,
      StatusReporter status,
      ServiceRunner service,
      TermOpening opening,
      FeatureGate gate) {}

  private final RaftReplica.Parts parts;
  private final Raft raft;
  private final RaftTimers timers;
  private final ClientRequests clients;
  private final AdminRequests admins;
  private final StatusReporter status;
  private final ServiceRunner service;
  private final TermOpening opening;
  private final ActorRef<GroupMessage> replica;
  private final Consumer<Input> core;
  private final Applier applier;
  private final SnapshotTransfers snapshots;
  private final SegmentFiles segments;
  private final FeatureGate gate;

  /**
   * @param replica sends an event to the replica; may be called from other threads
   * @param core passes an input to the Raft core; called on the replica's thread
   */
  EffectExecutor(
      RaftReplica.Parts parts,
      GroupSettings settings,
      Collaborators collaborators,
      ActorRef<GroupMessage> replica,
      Consumer<Input> core) {
    this.parts = parts;
    this.raft = parts.raft();
    this.timers = collaborators.timers();
    this.clients = collaborators.clients();
    this.admins = collaborators.admins();
    this.status = collaborators.status();
    this.service = collaborators.service();
    this.opening = collaborators.opening();
    this.gate = collaborators.gate();
    this.segments = new SegmentFiles(parts.storage().store().folder());
    this.replica = replica;
    this.core = core;
    this.applier =
        new Applier(
            parts.storage().machine(),
            clients,
            gate.build(),
            parts.storage().applied().term(),
            () -> replica.tell(new RaftReplica.MachineWritable()));
    this.snapshots =
        new SnapshotTransfers(
            parts,
            settings.snapshotChunkBytes(),
            this::markAt,
            input -> replica.tell(new RaftReplica.CoreInput(input)),
            failure -> replica.tell(new RaftReplica.StorageFailed(failure)));
  }

  /** Carries out these effects in order, then sends the resulting answers to clients. */
  void execute(List<Effect> effects) {
    effects.forEach(this::execute);
    snapshots.checkRoom();
    clients.answerQueriesUpTo(raft.appliedIndex());
    clients.sendAnswers();
    boolean serves =
        raft.role() == Role.LEADER && hasAppliedEarlierTerms() && opening.isOpen(raft.term());
    service.update(serves ? raft.term() : ServiceRunner.NOT_LEADING);
  }

  boolean hasAppliedEarlierTerms() {
    return applier.appliedTerm() == raft.term();
  }

  /** Carries out one effect, but sends no answers to clients. */
  void execute(Effect effect) {
    switch (effect) {
      case Effect.Send it -> parts.transport().send(it.to(), it.message());
      case Effect.Persist it -> persist(it);
      case Effect.Apply it -> onApplied(applier.apply(it.entries()));
      case Effect.Proposed it -> clients.onProposed(it);
      case Effect.ReadReady it -> clients.onReadReady(it);
      case Effect.Reconfigured it -> admins.onReconfigured(it);
      case Effect.LeadershipTransferred it -> admins.onLeadershipTransferred(it);
      case Effect.Refused it -> refuse(it);
      case Effect.SetTimer it -> timers.set(it.timer(), it.afterMillis());
      case Effect.CancelTimer it -> timers.cancel(it.timer());
      case Effect.RoleChanged it -> onRoleChanged(it);
      case Effect.ReadChunk it -> readChunk(it);
      case Effect.CloseSnapshot it -> snapshots.close(it.to());
      case Effect.WriteChunk it -> snapshots.write(it);
      case Effect.InstallSnapshot it -> install(it.mark());
      case Effect.KeepSegment it -> segments.add(it.entries());
      case Effect.ReadSegment it ->
          replica.tell(
              new RaftReplica.CoreInput(
                  new Input.SegmentRead(it.to(), it.first(), segments.read(it.first()))));
      case Effect.DropSegments it -> segments.dropUpTo(it.last());
    }
  }

  private void readChunk(Effect.ReadChunk wanted) {
    if (Behaviour.PIPELINED_SNAPSHOTS.isAt(gate.level())) {
      core.accept(new Input.PipelineSnapshots());
    }
    snapshots.read(wanted);
  }

  /** Returns the replica's status with that of its followers. */
  GroupStatus status() {
    return status.withFollowers(snapshots::progress);
  }

  private void persist(Effect.Persist persist) {
    Input persisted = new Input.Persisted(persist.batch());
    parts
        .storage()
        .log()
        .append(
            persist.batch(),
            persist.records(),
            failure ->
                replica.tell(
                    failure == null
                        ? new RaftReplica.CoreInput(persisted)
                        : new RaftReplica.StorageFailed(failure)));
  }

  private void refuse(Effect.Refused refused) {
    if (admins.isPending(refused.id())) {
      admins.onRefused(refused);
    } else {
      clients.onRefused(refused, raft.role() == Role.LEADER);
    }
  }

  private void onRoleChanged(Effect.RoleChanged changed) {
    LOG.debug(
        "{} is {} in term {}, leader {}",
        parts.group(),
        changed.role(),
        changed.term(),
        changed.leader().map(PeerId::value).orElse("unknown"));
    parts.local().setLeader(changed.role() == Role.LEADER);
    if (changed.role() != Role.LEADER) {
      clients.onLeadershipLost(changed.leader());
    }
    status.publish();
  }

  /**
   * Replaces the state machine's state. Drops the entries that still wait for the machine, because
   * the snapshot includes them.
   */
  private void install(SnapshotMark mark) {
    applier.install(mark);
    snapshots.install(mark);
  }

  /** Applies the entries that waited until the state machine could write again. */
  void resumeApplying() {
    onApplied(applier.resume());
  }

  private void onApplied(long index) {
    snapshots.onApplied(index);
    core.accept(new Input.Applied(index));
    status.publish();
  }

  /**
   * Returns the mark (index, term and membership) of a snapshot at {@code index}. Empty if the log
   * is compacted beyond that index: a follower could not catch up from such a snapshot.
   */
  private Optional<SnapshotMark> markAt(long index) {
    return index < raft.firstIndex() - 1 ? Optional.empty() : Optional.of(raft.markAt(index));
  }

  void close() {
    service.update(ServiceRunner.NOT_LEADING);
    snapshots.closeAll();
    segments.close();
  }
}
