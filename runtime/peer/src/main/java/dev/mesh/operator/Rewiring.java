package dev.mesh.operator;

import dev.mesh.failures.Failures;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.peer.Peer;
import dev.mesh.peer.protocols.OverlayActor;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.ReplicaPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.eventstream.EventStream;

/**
 * An immediate run of the leader balancing and the neighbour search. The run transfers each group's
 * leadership to the planned leader, and looks for this peer's missing neighbours.
 */
record Rewiring(ActorSystem<?> system, GroupOperations groups) {
  /** How long new neighbours may take to answer. */
  private static final long ANSWER_MILLIS = 500;

  /** Runs both steps, and returns a one-sentence description of each change. */
  CompletionStage<List<String>> run(CompletionStage<Directory> directory) {
    List<PeerId> before = state().neighbours();
    system.eventStream().tell(new EventStream.Publish<>(new OverlayActor.Search()));
    return groups
        .overview()
        .thenCombine(directory, this::moveLeaders)
        .thenCompose(moved -> moved)
        .thenApplyAsync(
            changes -> {
              List<PeerId> after = state().neighbours();
              if (!Set.copyOf(before).equals(Set.copyOf(after))) {
                changes.add(
                    "the neighbours of %s were %s and are now %s"
                        .formatted(state().self(), before, after));
              }
              return changes;
            },
            CompletableFuture.delayedExecutor(
                ANSWER_MILLIS, TimeUnit.MILLISECONDS, Thread::startVirtualThread));
  }

  private CompletionStage<List<String>> moveLeaders(
      List<GroupOverview> overviews, Directory directory) {
    ReplicaPlan plan = new ReplicaPlan(directory, state().healthReport().present(), Set.of(), 1);
    List<String> changes = new ArrayList<>();
    CompletionStage<?> moved = CompletableFuture.completedStage(null);
    for (GroupOverview group : overviews) {
      Optional<PeerId> planned =
          group.leader().stream()
              .flatMap(leader -> plan.successorsOf(leader, group.group()).stream())
              .filter(peer -> canTakeOver(group, peer))
              .findFirst();
      if (planned.isPresent()) {
        moved = moved.thenCompose(done -> move(group, planned.get())).thenAccept(changes::add);
      }
    }
    return moved.thenApply(done -> changes);
  }

  private static boolean canTakeOver(GroupOverview group, PeerId peer) {
    return group.members().stream()
        .anyMatch(it -> it.peer().equals(peer) && it.voter() && it.reachable());
  }

  private CompletionStage<String> move(GroupOverview group, PeerId to) {
    return groups
        .changes()
        .transfer(group.group(), to)
        .handle((done, failure) ->
            failure == null
                ? "the leadership of %s moves from %s to %s"
                    .formatted(group.group().describe(), group.leader().orElseThrow(), to)
                : "the leadership of %s could not move to %s: %s"
                    .formatted(group.group().describe(), to, Failures.describe(failure)));
  }

  private PeerState state() {
    return Peer.get(system).state();
  }
}
