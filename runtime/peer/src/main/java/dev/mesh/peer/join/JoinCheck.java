package dev.mesh.peer.join;

import com.typesafe.config.Config;
import dev.mesh.peer.join.JoinTerms.Kind;
import dev.mesh.persistence.serialization.MeshIdentity;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.Refusal;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Compares this peer with the {@link JoinTerms} of another. The comparison comes before this peer
 * founds or joins a mesh, so a peer that Pekko would refuse never becomes a founder. Thread-safe.
 */
public final class JoinCheck {
  private final ActorSystem<?> system;
  private final Config config;
  private final boolean isEmbedded;
  private final String zone;
  private final Map<String, String> settings;

  /**
   * @param isEmbedded whether the actor system belongs to an application
   */
  public JoinCheck(ActorSystem<?> system, boolean isEmbedded) {
    this.system = system;
    this.config = system.settings().config();
    this.isEmbedded = isEmbedded;
    this.zone = config.getString("mesh.zone");
    this.settings = isEmbedded ? SharedSettings.all(config) : SharedSettings.compared(config);
  }

  /** Returns this peer's present terms. */
  public JoinTerms ownTerms() {
    return new JoinTerms(
        hostPort(system.address()),
        system.name(),
        config.getString("mesh.name"),
        meshId(),
        isMember(),
        kind(),
        settings,
        isEmbedded ? WitnessHarm.in(system) : Optional.empty());
  }

  private Kind kind() {
    if (isEmbedded) {
      return Kind.EMBEDDED;
    }
    return Directory.isWitness(zone) ? Kind.LAUNCHED_WITNESS : Kind.LAUNCHED;
  }

  static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }

  private Optional<String> meshId() {
    return Optional.of(MeshIdentity.get(system).meshId())
        .filter(id -> !id.equals(MeshId.NONE))
        .map(MeshId::value);
  }

  /** Returns whether the cluster has let this peer in, and has not removed it. */
  boolean isMember() {
    return !Cluster.get(system).selfMember().status().equals(MemberStatus.removed());
  }

  /** Returns whether this peer is a launched witness with the settings of an application. */
  boolean isGuest() {
    return !isEmbedded && zone.equals(Directory.GUEST_ZONE);
  }

  /**
   * Returns whether discovery brings this peer into the cluster. A guest has no application that
   * could do so.
   */
  public boolean joinsByDiscovery() {
    return config.getBoolean("mesh.manage-cluster") || isGuest();
  }

  /**
   * Returns why this peer cannot join another; empty if it can.
   *
   * @param calledAs the address under which this peer knows the other peer
   */
  public Optional<Refusal> findRefusal(JoinTerms theirs, String calledAs) {
    if (isEmbedded && theirs.kind() == Kind.LAUNCHED_WITNESS && !theirs.isMember()) {
      return Optional.empty(); // the witness will adapt itself, or stop
    }
    boolean isFinal = theirs.isMember() && isOfSameMesh(theirs);
    return findMismatch(theirs)
        .map(why -> new Refusal(calledAs, why, isFinal))
        .or(() -> findAlias(theirs, calledAs).map(why -> new Refusal(calledAs, why, false)));
  }

  /** Returns whether the other peer belongs to this peer's mesh, as far as this peer knows one. */
  boolean isOfSameMesh(JoinTerms theirs) {
    return hasSameMeshName(theirs) && (meshId().isEmpty() || meshId().equals(theirs.meshId()));
  }

  private boolean hasSameMeshName(JoinTerms theirs) {
    return theirs.meshName().equals(config.getString("mesh.name"));
  }

  private Optional<String> findMismatch(JoinTerms theirs) {
    if (!hasSameMeshName(theirs)) {
      return Optional.of(
          "the peer at %s belongs to the mesh named '%s' and this peer to '%s'; correct the seeds or mesh.name"
              .formatted(theirs.address(), theirs.meshName(), config.getString("mesh.name")));
    } else if (mustAdopt(theirs)) {
      return Optional.of(
          "the application at %s has settings for this witness".formatted(theirs.address()));
    }
    return findWitnessObstacle(theirs).or(() -> findDifference(theirs));
  }

  private Optional<String> findDifference(JoinTerms theirs) {
    Optional<String> difference =
        theirs.system().equals(system.name())
            ? SharedSettings.findDifferences(config, theirs)
            : Optional.of(
                "the actor system at %s is named '%s' and that of this peer '%s'; correct the seeds%s"
                    .formatted(
                        theirs.address(),
                        theirs.system(),
                        system.name(),
                        isEmbedded ? ", or give all actor systems the same name" : ""));
    return isEmbedded || !theirs.inApplication()
        ? difference
        : difference.map(
            why -> why + ". With --witness, this peer takes the application's settings");
  }

  private static Optional<String> findAlias(JoinTerms theirs, String calledAs) {
    return calledAs.equals(theirs.address())
        ? Optional.empty()
        : Optional.of(
            "the peer at %s takes messages only for the address %s; write that address in the seeds"
                .formatted(calledAs, theirs.address()));
  }

  private boolean isWitnessOf(JoinTerms theirs) {
    return kind() == Kind.LAUNCHED_WITNESS && theirs.inApplication();
  }

  /** Returns why this peer, as a launched witness, must stay out of an application's cluster. */
  Optional<String> findWitnessObstacle(JoinTerms theirs) {
    if (!isWitnessOf(theirs)) {
      return Optional.empty();
    }
    return theirs
        .witnessHarm()
        .map(harm -> "in the application at %s, %s".formatted(theirs.address(), harm))
        .or(() -> AdoptedSettings.findObstacle(theirs, config));
  }

  /** Returns whether this peer can join an application once it has taken over its settings. */
  boolean mustAdopt(JoinTerms theirs) {
    return isWitnessOf(theirs)
        && hasSameMeshName(theirs)
        && (!isGuest() || findDifference(theirs).isPresent())
        && findWitnessObstacle(theirs).isEmpty();
  }
}
