package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.eventually;
import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The majority declares a silent peer failed, and that peer declares no other peer failed. It is
 * alive again when it has returned.
 */
final class HeartbeatSpec implements Spec {
  @Override
  public void run(Node node) throws IOException {
    PeerId c = node.id("c");
    List<PeerId> failed = new CopyOnWriteArrayList<>();
    node.mesh()
        .events()
        .subscribe(event -> {
          if (event.what() instanceof MeshEvent.PeerFailed it) {
            failed.add(it.peer());
          }
        });
    node.barrier("subscribed");
    if (node.is("a")) {
      node.isolate("c");
    }

    if (node.is("c")) {
      eventually(() -> assertEquals(PeerMode.READ_ONLY, node.mesh().mode()));
    } else {
      eventually(() -> assertEquals(Health.FAILED, node.state().health().get(c)));
      eventually(() -> assertEquals(Set.of(c), Set.copyOf(failed)));
      eventually(() -> assertEquals(2, node.members()));
    }
    node.barrier("judged");
    if (node.is("c")) {
      assertTrue(failed.stream().allMatch(c::equals), failed::toString);
    }
    node.barrier("checked");

    if (node.is("a")) {
      node.heal("c");
    }
    node.barrier("healed");
    if (node.is("c")) {
      get(node.mesh().mustBeReplaced());
    }
    node.restartC(() -> {});
    if (!node.is("c")) {
      eventually(() -> assertEquals(Health.UP, node.state().health().get(c)));
    }
  }
}
