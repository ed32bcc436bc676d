package dev.mesh.events;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.PeerId;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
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
  void callsListenersUntilTheyUnsubscribe() throws InterruptedException {
    BlockingQueue<MeshEvent> heard = new LinkedBlockingQueue<>();
    MeshEvents.Subscription subscription = events.subscribe(heard::add);
    happens(1);
    assertEquals("p0 is alive", next(heard).what().text());
    subscription.close();
    BlockingQueue<MeshEvent> later = new LinkedBlockingQueue<>();
    events.subscribe(later::add);
    happens(1);
    next(later);
    assertEquals(0, heard.size());
  }

  @Test
  void callsAListenerAgainAfterItHasFailed() throws InterruptedException {
    BlockingQueue<MeshEvent> heard = new LinkedBlockingQueue<>();
    events.subscribe(event -> {
      heard.add(event);
      throw new IllegalStateException("meant to fail");
    });
    happens(2);
    assertEquals(next(heard).id() + 1, next(heard).id());
  }

  @Test
  void aBlockedListenerDelaysNobodyAndThenGetsTheKeptEventsInOrder() throws InterruptedException {
    BlockingQueue<MeshEvent> heard = new LinkedBlockingQueue<>();
    BlockingQueue<MeshEvent> other = new LinkedBlockingQueue<>();
    CompletableFuture<Void> gate = new CompletableFuture<>();
    events.subscribe(event -> {
      heard.add(event);
      gate.join();
    });
    happens(1);
    next(heard);
    events.subscribe(other::add);
    happens(KEPT + 2);
    next(other);
    gate.complete(null);
    List<MeshEvent> recent = events.recent().events();
    assertEquals(KEPT, recent.size());
    for (MeshEvent kept : recent) {
      assertEquals(kept, next(heard));
    }
  }

  private static MeshEvent next(BlockingQueue<MeshEvent> heard) throws InterruptedException {
    return Objects.requireNonNull(heard.poll(SOON.toSeconds(), TimeUnit.SECONDS), "no event came");
  }

  @Test
  void refusesTooManyListeners() {
    for (int i = 0; i < MeshEvents.MAX_LISTENERS; i++) {
      events.subscribe(event -> {});
    }
    assertThrows(IllegalStateException.class, () -> events.subscribe(event -> {}));
  }
}
