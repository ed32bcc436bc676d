package dev.mesh.peer;

import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * The earlier name of the downing provider that leaves the removal of members to the mesh.
 *
 * @deprecated set {@code pekko.cluster.downing-provider-class} to {@code
 *     dev.mesh.node.MeshDowningProvider}
 */
@Deprecated
public final class MeshDowningProvider extends DowningProvider {
  private final ActorSystem system;

  /** Called by Pekko. */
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
