package dev.mesh.served;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.protocols.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReadOnlyPeriodsTest {
  private static final PeerId SELF = new PeerId("self");

  @Test
  void countsAndTimesReadOnlyPeriods() {
    ReadOnlyPeriods spells = new ReadOnlyPeriods();
    spells.onEvent(mode(PeerMode.STARTING, 0));
    spells.onEvent(mode(PeerMode.NORMAL, 1));
    assertEquals(0, spells.count());
    assertTrue(spells.last().isEmpty());
    spells.onEvent(mode(PeerMode.READ_ONLY, 10));
    spells.onEvent(mode(PeerMode.STARTING, 12)); // a new actor system
    spells.onEvent(mode(PeerMode.READ_ONLY, 13));
    spells.onEvent(mode(PeerMode.NORMAL, 15));
    assertEquals(1, spells.count());
    assertEquals(Optional.of(Duration.ofSeconds(5)), spells.last());
  }

  private static MeshEvent mode(PeerMode mode, long second) {
    return new MeshEvent(
        second, Instant.ofEpochSecond(second), SELF, new MeshEvent.ModeChanged(mode, ""));
  }
}
