package dev.mesh.events;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.PeerId;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MeshEventsTest {
  private static final PeerId SELF = new PeerId("self");
  private static final int KEPT = 3;

  private final MeshEvents events = at(1_000);

  private static MeshEvents at(long millis) {
    return new MeshEvents(KEPT, InstantSource.fixed(Instant.ofEpochMilli(millis)));
  }

  private void happens(int times) {
    for (int i = 0; i < times; i++) {
      events.record(SELF, new MeshEvent.PeerAlive(new PeerId("p" + i)));
    }
  }

  @Test
  void returnsTheEventsAfterAnId() {
    happens(2);
    long last = events.recent().events().get(1).id();
    happens(2);
    MeshEvents.Batch more = events.after(last);
    assertEquals(2, more.events().size());
    assertEquals(0, more.missed());
    assertEquals(last + 1, more.events().get(0).id());
  }

  @Test
  void countsDroppedEvents() {
    happens(1);
    long last = events.latestId();
    happens(KEPT + 2);
    MeshEvents.Batch batch = events.after(last);
    assertEquals(KEPT, batch.events().size());
    assertEquals(2, batch.missed());
    assertEquals(3, events.recent().missed());
  }

  @Test
  void idsOfALaterProcessAreGreater() {
    happens(2);
    long last = events.latestId();
    MeshEvents later = at(2_000);
    later.record(SELF, new MeshEvent.SystemReplaced("why"));
    assertEquals(1, later.after(last).events().size());
    assertEquals(0, later.after(last).missed());
  }

  @Test
  void callsListenersUntilTheyUnsubscribe() {
    List<MeshEvent> heard = new ArrayList<>();
    MeshEvents.Subscription subscription = events.subscribe(heard::add);
    happens(1);
    subscription.close();
    happens(1);
    assertEquals(1, heard.size());
    assertEquals("p0 is alive", heard.get(0).what().text());
  }

  @Test
  void callsOtherListenersAfterOneHasFailed() {
    List<MeshEvent> heard = new ArrayList<>();
    events.subscribe(
        event -> {
          throw new IllegalStateException("meant to fail");
        });
    events.subscribe(heard::add);
    happens(1);
    assertEquals(1, heard.size());
  }

  @Test
  void refusesTooManyListeners() {
    for (int i = 0; i < MeshEvents.MAX_LISTENERS; i++) {
      events.subscribe(event -> {});
    }
    assertThrows(IllegalStateException.class, () -> events.subscribe(event -> {}));
  }
}
