package dev.mesh.node;

import dev.mesh.peer.protocols.PartitionActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * The downing provider of launched nodes, set by {@code pekko.cluster.downing-provider-class}. This
 * provider removes no members. {@link PartitionActor} removes them, and only on the side of a
 * partition with a majority of the registered peers.
 */
public class MeshDowningProvider extends DowningProvider {
  private final ActorSystem system;

  public MeshDowningProvider(ActorSystem system) {
    this.system = system;
  }

  @Override
  public FiniteDuration downRemovalMargin() {
    return Cluster.get(system).settings().DownRemovalMargin();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.empty();
  }
}
