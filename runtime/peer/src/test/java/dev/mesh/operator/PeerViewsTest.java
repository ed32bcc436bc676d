package dev.mesh.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PeerViewsTest {
  @Test
  void listsRegisteredPeersThatAreDownWithoutTheirGossip() {
    Map<PeerId, Health> health =
        Map.of(
            new PeerId("b"), Health.FAILED,
            new PeerId("c"), Health.SUSPECT,
            new PeerId("d"), Health.UP);
    SortedMap<PeerId, PeerEntry> registered = new TreeMap<>();
    for (PeerId peer : health.keySet()) {
      registered.put(peer, new PeerEntry(peer.value() + ":7600", "north", PeerStatus.ACTIVE));
    }
    PeerUpdates updates = new PeerUpdates(new PeerId("a"), 1, Optional::empty);
    updates.publish(
        new PeerUpdate.DirectoryChanged(new Directory(1, 1, registered, new TreeMap<>())));
    updates.publish(
        new PeerUpdate.HealthChanged(
            new HealthReport(health, List.of(), Set.of(), Map.of(), Map.of(), Set.of(), true)));

    assertEquals(
        List.of("b at b:7600 is failed", "c at c:7600 is suspect"),
        PeerViews.peers(updates.state()).stream()
            .map(it -> "%s at %s is %s".formatted(it.id(), it.address(), it.status()))
            .toList());
  }
}
