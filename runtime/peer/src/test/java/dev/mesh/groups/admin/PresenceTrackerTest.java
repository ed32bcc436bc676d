package dev.mesh.groups.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PresenceTrackerTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");

  private final PresenceTracker presence = new PresenceTracker(A, 60_000);

  private static Directory registry(PeerId... peers) {
    SortedMap<PeerId, PeerEntry> registered = new TreeMap<>();
    for (PeerId peer : peers) {
      registered.put(peer, new PeerEntry(peer + ":1", "zone", Directory.PeerStatus.ACTIVE));
    }
    return new Directory(1, 1, registered, new TreeMap<>());
  }

  private List<PeerId> registeredNow(Directory directory, long incarnationOfB) {
    presence.observe(
        directory, Map.of(B, new ClusterMember(incarnationOfB, "b:1", "zone", true)), 0);
    return presence.registrations(directory).stream()
        .map(command -> ((DirectoryCommand.Register) command).peer())
        .toList();
  }

  @Test
  void registersAPeerAgainOnlyAfterItsRestart() {
    assertEquals(List.of(), registeredNow(registry(A, B), 1));
    assertEquals(
        List.of(), registeredNow(registry(A), 1), "it left the registry and is about to stop");
    assertEquals(List.of(B), registeredNow(registry(A), 2));
  }
}
