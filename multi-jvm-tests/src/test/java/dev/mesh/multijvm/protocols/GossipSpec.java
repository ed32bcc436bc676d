package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.eventually;
import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.gossip.MeshGossip;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Values that were published on both sides of a partition reach all peers after it has healed. */
final class GossipSpec implements Spec {
  private static final String PREFIX = "spec/";

  @Override
  public void run(Node node) {
    MeshGossip gossip = node.mesh().gossip();
    if (node.is("a")) {
      node.isolate("c");
    }
    node.barrier("cut");

    get(gossip.publish(PREFIX + node.myself().name(), new byte[] {1}));
    if (node.is("b")) {
      eventually(() -> assertEquals(keys("a", "b"), gossip.list(PREFIX).keySet()));
    }
    node.barrier("spread");
    assertFalse(gossip.get(PREFIX + (node.is("c") ? "a" : "c")).isPresent());
    node.barrier("apart");

    if (node.is("a")) {
      node.heal("c");
    }
    eventually(() -> assertEquals(keys("a", "b", "c"), gossip.list(PREFIX).keySet()));
  }

  private static Set<String> keys(String... roles) {
    return List.of(roles).stream().map(role -> PREFIX + role).collect(Collectors.toSet());
  }
}
