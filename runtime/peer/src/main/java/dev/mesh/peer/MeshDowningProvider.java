package dev.mesh.peer;

import org.apache.pekko.actor.ActorSystem;

/**
 * The earlier name of the downing provider that leaves the removal of members to the mesh.
 *
 * @deprecated set {@code pekko.cluster.downing-provider-class} to {@code
 *     dev.mesh.node.MeshDowningProvider}
 */
@Deprecated
public final class MeshDowningProvider extends dev.mesh.node.MeshDowningProvider {
  /** Called by Pekko. */
  public MeshDowningProvider(ActorSystem system) {
    super(system);
  }
}
