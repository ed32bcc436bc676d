package dev.mesh.peer.operations;

import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.peer.protocols.ClusterMembership;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.ForgetImpact;
import dev.mesh.protocols.discovery.FoundedMesh;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continues the mesh after a majority of its peers is lost for good. This peer starts a new
 * generation of the mesh without the lost peers; the other survivors learn of the new generation
 * and join it ({@link dev.mesh.protocols.discovery.Discovery.Effect.FollowGeneration}).
 * Thread-safe.
 */
public final class MajorityRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(MajorityRecovery.class);

  private final PeerContext peer;
  private final PeerMetadata metadata;
  private final FoundedMesh mesh;
  private final ClusterMembership members;
  private final Consumer<String> onSystemObsolete;
  private final Executor disk;

  /**
   * @param onSystemObsolete called with the reason why this peer needs a new actor system
   */
  public MajorityRecovery(
      PeerContext peer,
      PeerMetadata metadata,
      FoundedMesh mesh,
      ClusterMembership members,
      ActorSystem<?> system,
      Consumer<String> onSystemObsolete) {
    this.peer = peer;
    this.metadata = metadata;
    this.mesh = mesh;
    this.members = members;
    this.onSystemObsolete = onSystemObsolete;
    this.disk = system.dispatchers().lookup(ReplicaManager.dispatcher());
  }

  /**
   * Removes peers for good. This peer then needs a new actor system. Ignores peers that are removed
   * already.
   *
   * @param lost the peers that will never return
   * @param operations the group operations of this peer
   * @return what the mesh may have lost together with these peers; the stage fails with {@link
   *     GroupChangeException} if a majority of the peers is running, or a lost peer still answers
   * @throws GroupChangeException if one of the peers is unknown
   */
  public CompletionStage<ForgetImpact> forget(Set<PeerId> lost, GroupOperations operations) {
    Directory directory = peer.state().directory();
    Set<PeerId> forgotten = new TreeSet<>(lost);
    mesh.forgotten().forEach(forgotten::remove);
    for (PeerId unknown : forgotten) {
      if (!directory.peers().containsKey(unknown)) {
        throw new GroupChangeException(
            GroupChangeException.Reason.UNKNOWN,
            "the mesh has no peer '%s'; it has %s".formatted(unknown, directory.peers().keySet()));
      }
    }
    return operations
        .overview()
        .thenApplyAsync(groups -> forget(forgotten, directory, answering(groups)), disk);
  }

  private Set<PeerId> answering(Collection<GroupOverview> groups) {
    Set<PeerId> answering = new TreeSet<>(members.view().reachable());
    groups.stream()
        .flatMap(group -> group.members().stream())
        .filter(GroupOverview.Member::reachable)
        .forEach(member -> answering.add(member.peer()));
    return answering;
  }

  private ForgetImpact forget(Set<PeerId> forgotten, Directory directory, Set<PeerId> answering) {
    if (forgotten.isEmpty()) {
      return new ForgetImpact(List.of(), List.of());
    }
    Optional<String> objection =
        ForgetImpact.refusalReason(directory, peer.id(), forgotten, answering);
    if (objection.isPresent()) {
      throw new GroupChangeException(GroupChangeException.Reason.CONFLICT, objection.get());
    }
    metadata.save(mesh.without(forgotten));
    LOG.warn("An operator has removed {} for good; the mesh continues without them", forgotten);
    onSystemObsolete.accept("its mesh continues without " + forgotten);
    return ForgetImpact.of(directory, forgotten);
  }
}
