package dev.mesh.peer.protocols;

import com.typesafe.config.Config;
import dev.mesh.events.MeshEvents;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.PeerId;
import java.time.InstantSource;
import java.util.Optional;

/** Creates a peer's context for tests that run only one of the peer's actors. */
final class TestPeer {
  private TestPeer() {}

  static PeerContext context(
      Config config, PeerId self, long incarnation, PeerRefs refs, String address) {
    return new PeerContext(
        ProtocolSettings.of(CheckedConfig.section(config, "mesh")),
        new PeerUpdates(self, incarnation, Optional::empty),
        new MeshEvents(10, InstantSource.system()),
        refs,
        address);
  }
}
