package dev.mesh.peer.join;

import dev.mesh.persistence.serialization.WireMessage;
import java.util.Map;
import java.util.Optional;

/**
 * The facts by which another peer finds out whether it can join this peer's cluster.
 *
 * @param address host:port at which this peer's actor system takes messages
 * @param system the name of the actor system
 * @param meshId the id of this peer's mesh; empty before the peer belongs to one
 * @param isMember whether this peer is a member of a cluster
 * @param settings the values of the {@link SharedSettings}, as JSON
 * @param witnessHarm why a member without the application's code would harm the application, and
 *     the remedy
 */
public record JoinTerms(
    String address,
    String system,
    String meshName,
    Optional<String> meshId,
    boolean isMember,
    Kind kind,
    Map<String, String> settings,
    Optional<String> witnessHarm)
    implements WireMessage.ToAnyMesh {
  /** How a peer was started. */
  public enum Kind {
    EMBEDDED,
    LAUNCHED,
    /** Takes the settings of the application that it meets. */
    LAUNCHED_WITNESS
  }

  public JoinTerms {
    settings = Map.copyOf(settings);
  }

  boolean inApplication() {
    return kind == Kind.EMBEDDED;
  }
}
