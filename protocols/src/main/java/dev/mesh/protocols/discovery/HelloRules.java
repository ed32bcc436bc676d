package dev.mesh.protocols.discovery;

import java.util.Optional;

/** Decides which peers are refused: those of another mesh or release, and copies of this peer. */
final class HelloRules {
  private final Contact self;
  private final String meshName;

  HelloRules(Contact self, String meshName) {
    this.self = self;
    this.meshName = meshName;
  }

  /**
   * Returns a human-readable reason to refuse {@code hello}; empty if its sender is accepted.
   *
   * @param ownMesh the mesh of this peer, if it belongs to one
   */
  Optional<String> findRefusal(Hello hello, Optional<FoundedMesh> ownMesh) {
    return findFault(hello, ownMesh).map(fault -> refusal(hello, fault));
  }

  /** Returns the message that refuses the sender of {@code hello} for {@code reason}. */
  static String refusal(Hello hello, String reason) {
    Contact sender = hello.sender();
    return "peer %s at %s is refused: %s".formatted(sender.peer(), sender.address(), reason);
  }

  private Optional<String> findFault(Hello hello, Optional<FoundedMesh> ownMesh) {
    if (!hello.meshName().equals(meshName)) {
      return Optional.of(
          "it belongs to the mesh named '%s' and this peer to '%s'; correct the seeds or mesh.name"
              .formatted(hello.meshName(), meshName));
    }
    if (!hello.isUnderstood()) {
      return Optional.of(
          "it speaks protocol version %d and this peer version %d; %s"
              .formatted(hello.protocolVersion(), Hello.PROTOCOL_VERSION, OtherReleases.REMEDY));
    }
    if (hello.sender().peer().equals(self.peer())) {
      return Optional.of(
          "it has the id of this peer, because a data folder was copied; give one of the two peers"
              + " a new, empty data folder");
    }
    return ownMesh.flatMap(own -> findOtherFounders(hello, own));
  }

  private static Optional<String> findOtherFounders(Hello hello, FoundedMesh own) {
    return hello
        .announcement()
        .mesh()
        .filter(other -> !other.founders().equals(own.founders()))
        .map(other ->
            "it belongs to mesh %s founded by %s and this peer to mesh %s founded by %s; correct"
                    .formatted(other.id(), other.founders(), own.id(), own.founders())
                + " the seeds, or give the peer that should change its mesh a new, empty data"
                + " folder");
  }
}
