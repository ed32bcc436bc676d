package dev.mesh.groups;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Collects the statuses of this peer's replicas for another peer. An overview of the mesh thus
 * takes one message for each peer, not one for each replica.
 */
public final class StatusCollector {
  /** The maximum number of groups in one request, so that the answer fits into a message. */
  public static final int MAX_GROUPS = 200;

  /**
   * How long to wait for a replica. Shorter than the asking peer's time-out, so that the other
   * statuses arrive in time even if one replica does not answer.
   */
  private static final Duration REPLICA_TIMEOUT = Duration.ofSeconds(1);

  public record Collect(List<GroupId> groups, ActorRef<Collected> replyTo) implements WireMessage {}

  /**
   * The statuses in the order of the request. A status is empty if its replica is missing or
   * silent.
   */
  public record Collected(List<Optional<GroupCall.ReplicaStatus>> statuses)
      implements WireMessage {}

  private final ReplicaProxy replicas;
  private final OpenCalls calls;

  private StatusCollector(ReplicaProxy replicas, OpenCalls calls) {
    this.replicas = replicas;
    this.calls = calls;
  }

  static Behavior<Collect> create(ReplicaProxy replicas) {
    return Behaviors.setup(context ->
        Behaviors.receiveMessage(
            new StatusCollector(replicas, OpenCalls.get(context.getSystem()))::onCollect));
  }

  private Behavior<Collect> onCollect(Collect request) {
    Stages.each(request.groups(), this::ask)
        .thenApply(Collected::new)
        .thenAccept(request.replyTo()::tell);
    return Behaviors.same();
  }

  private CompletionStage<Optional<GroupCall.ReplicaStatus>> ask(GroupId group) {
    Optional<ActorRef<GroupMessage>> replica = replicas.replica(group);
    if (replica.isEmpty()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return calls
        .<GroupMessage, GroupCall.ReplicaStatus>ask(
            replica.get(),
            replyTo -> new GroupCall.GetReplicaStatus(group, replyTo),
            REPLICA_TIMEOUT)
        .handle((status, timeout) -> Optional.ofNullable(status));
  }
}
