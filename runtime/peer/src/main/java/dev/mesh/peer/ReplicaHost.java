package dev.mesh.peer;

import dev.mesh.events.MeshEvent;
import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.state.PeerUpdate.ReplicaChanged;
import dev.mesh.peer.state.PeerUpdate.ReplicaRemoved;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.GroupStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * The peer as its replicas see it. Publishes the status of the replicas, and records changes of
 * leaders as events. Before the peer stops, reports when it no longer leads any group. Thread-safe.
 */
final class ReplicaHost implements ReplicaManager.Host {
  private final PeerContext peer;
  private final PeerLifecycle lifecycle;
  private final TaskService tasks;
  private final CommitSignals commits;
  private final BiConsumer<GroupId, Optional<Finding>> stops;
  private volatile Optional<CompletableFuture<Void>> retirement = Optional.empty();

  ReplicaHost(
      PeerContext peer,
      PeerLifecycle lifecycle,
      TaskService tasks,
      CommitSignals commits,
      BiConsumer<GroupId, Optional<Finding>> stops) {
    this.stops = stops;
    this.commits = commits;
    this.tasks = tasks;
    this.peer = peer;
    this.lifecycle = lifecycle;
  }

  @Override
  public Optional<String> writeRefusal() {
    return peer.state().refusal();
  }

  @Override
  public void onStatus(GroupStatus status) {
    Optional<GroupStatus> before = peer.state().group(status.group());
    peer.updates().publish(new ReplicaChanged(status));
    commits.onReplicaChanged(status.group());
    boolean sameLeader =
        before
            .filter(it -> it.term() == status.term() && it.leader().equals(status.leader()))
            .isPresent();
    if (!sameLeader) {
      tasks.onLeaderChanged(status);
      status
          .leader()
          .map(leader -> new MeshEvent.LeaderChanged(status.group(), status.term(), leader))
          .ifPresent(peer::record);
    }
    completeRetirement();
  }

  @Override
  public void onReplicaGone(GroupId group) {
    peer.updates().publish(new ReplicaRemoved(group));
    tasks.onReplicaGone(group);
    commits.onReplicaGone(group);
  }

  @Override
  public void onStop(GroupId group, Optional<Finding> why) {
    stops.accept(group, why);
  }

  @Override
  public void onFailure(Throwable cause) {
    lifecycle.fail(cause);
  }

  /** Completes {@code done} once this peer leads no group. */
  void retire(CompletableFuture<Void> done) {
    retirement = Optional.of(done);
    completeRetirement();
  }

  boolean isRetiring() {
    return retirement.isPresent();
  }

  private void completeRetirement() {
    if (retirement.isPresent() && peer.state().groupsLed().isEmpty()) {
      retirement.get().complete(null);
    }
  }
}
