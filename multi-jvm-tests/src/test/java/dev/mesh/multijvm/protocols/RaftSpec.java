package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.eventually;
import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.operator.Operator;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Replicated;
import java.io.IOException;

/**
 * A group keeps its log when its leader crashes, and the old leader catches up. The test conductor
 * does not see the links between replicas, so the fault is the end of the leader's actor system.
 */
final class RaftSpec implements Spec {
  private static final String GROUP = "spec-raft";

  @Override
  public void run(Node node) throws IOException {
    Replicated group = get(node.mesh().replicate(GROUP, Journal::new));
    node.barrier("joined");
    if (node.is("c")) {
      get(node.repeat(() -> group.propose(Bytes.utf8("before,"))));
      eventually(() -> takeLead(node, group));
    }
    node.barrier("c leads");

    node.restartC(() -> {
      eventually(() -> assertNotEquals(node.id("c"), group.leader().orElse(node.id("c"))));
      get(node.repeat(() -> group.propose(Bytes.utf8("after"))));
    });

    Replicated replica = node.is("c") ? get(node.mesh().replicate(GROUP, Journal::new)) : group;
    eventually(() ->
        assertEquals(
            "before,after", get(node.repeat(() -> replica.readStale(Bytes.EMPTY))).asUtf8()));
  }

  private static void takeLead(Node node, Replicated group) {
    if (!group.isLeader()) {
      Operator operator = new Operator(node.mesh().system());
      get(node.repeat(() -> operator.transfer(GROUP, node.id("c").value())));
    }
    assertTrue(group.isLeader());
  }
}
