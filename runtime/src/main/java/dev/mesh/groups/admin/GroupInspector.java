package dev.mesh.groups.admin;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks all replicas of all groups for their status. Each replica answers for itself, so there is a
 * result even without a majority. Sends one small message to each replica. Thread-safe.
 */
final class GroupInspector {
  private final OpenCalls calls;
  private final PeerRefs refs;
  private final Duration answerTimeout;

  GroupInspector(ActorSystem<?> system, PeerRefs refs, Duration answerTimeout) {
    this.calls = OpenCalls.get(system);
    this.refs = refs;
    this.answerTimeout = answerTimeout;
  }

  /** Returns an overview of every group in the directory, in order. The stage never fails. */
  CompletionStage<List<GroupOverview>> inspect(Directory directory) {
    return Stages.each(directory.groups().entrySet(), it -> inspect(it.getKey(), it.getValue()));
  }

  private CompletionStage<GroupOverview> inspect(GroupId group, GroupEntry entry) {
    Membership members = entry.members();
    List<PeerId> peers =
        Stream.concat(members.voters().stream(), members.learners().stream()).toList();
    return Stages.each(peers, peer -> ask(group, peer))
        .thenApply(
            replicas ->
                GroupOverview.of(
                    group,
                    entry.name(),
                    members,
                    replicas.stream().flatMap(Optional::stream).toList()));
  }

  /** Asks one replica. The result is empty if there is no answer in time. */
  private CompletionStage<Optional<GroupCall.ReplicaStatus>> ask(GroupId group, PeerId peer) {
    Optional<ActorRef<GroupCall>> replica = refs.at(peer, PeerActor.REPLICAS);
    if (replica.isEmpty()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return calls
        .<GroupCall, GroupCall.ReplicaStatus>ask(
            replica.get(), replyTo -> new GroupCall.GetReplicaStatus(group, replyTo), answerTimeout)
        .handle((status, timeout) -> Optional.ofNullable(status));
  }
}
