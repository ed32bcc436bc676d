package dev.mesh.persistence.serialization;

import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.MeshId;
import java.util.Objects;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * The id of the mesh that this actor system belongs to; {@link MeshId#NONE} while it belongs to
 * none. A Pekko extension; thread-safe.
 */
public final class MeshIdentity implements Extension {
  private static final AbstractExtensionId<MeshIdentity> ID =
      Extensions.classic(system -> new MeshIdentity());

  private volatile MeshId meshId = MeshId.NONE;

  private MeshIdentity() {}

  public static MeshIdentity get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  public MeshId meshId() {
    return meshId;
  }

  /** Sets the mesh id, which all later messages carry. */
  public void set(MeshId meshId) {
    this.meshId = Objects.requireNonNull(meshId);
  }
}
