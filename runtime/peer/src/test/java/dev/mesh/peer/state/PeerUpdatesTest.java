package dev.mesh.peer.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.peer.state.PeerUpdate.NeighboursChanged;
import dev.mesh.peer.state.PeerUpdate.PeersStopping;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerUpdatesTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");

  private final ActorTestKit kit = ActorTestKit.create();
  private final PeerUpdates updates = new PeerUpdates(A, 1, Optional::empty);

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void sendsASubscriberTheLatestUpdateOfItsKindsAndThenTheNext() {
    TestProbe<PeerUpdate> probe = kit.createTestProbe(PeerUpdate.class);
    updates.publish(new NeighboursChanged(List.of(A)));
    updates.publish(new NeighboursChanged(List.of(B)));
    updates.subscribe(probe.getRef(), Set.of(NeighboursChanged.class));
    updates.publish(new PeersStopping(Map.of(B, 1L)));
    updates.publish(new NeighboursChanged(List.of()));
    assertEquals(new NeighboursChanged(List.of(B)), probe.receiveMessage());
    assertEquals(new NeighboursChanged(List.of()), probe.receiveMessage());
  }

  @Test
  void aSecondSubscriptionReplacesTheFirst() {
    TestProbe<PeerUpdate> probe = kit.createTestProbe(PeerUpdate.class);
    updates.subscribe(probe.getRef(), Set.of(NeighboursChanged.class));
    updates.subscribe(probe.getRef(), Set.of(NeighboursChanged.class));
    updates.publish(new NeighboursChanged(List.of(A)));
    updates.publish(new NeighboursChanged(List.of(B)));
    assertEquals(new NeighboursChanged(List.of(A)), probe.receiveMessage());
    assertEquals(new NeighboursChanged(List.of(B)), probe.receiveMessage());
  }
}
