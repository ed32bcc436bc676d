package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.eventually;
import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mesh.cli.client.Ports;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Three of four replicas replace a primary that never answers, and agree on one order. The test
 * conductor does not see pBFT's connections, so the fault is a replica that is never started.
 */
final class PbftSpec implements Spec {
  /** The first name in the list is the primary of view 0. */
  private static final String SILENT = "0-silent";

  static Path trustList(Path folder) {
    return folder.resolve("trust-list");
  }

  /** Creates the keys in the roles' data folders, and the list of all four replicas. */
  static void writeTrustList(Path folder) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String name : List.of(SILENT, "a", "b", "c")) {
      Bytes key = SigningKey.in(folder.resolve(name)).publicKey();
      lines.add(TrustList.line(name, "127.0.0.1:" + Ports.free(), key));
    }
    Files.write(trustList(folder), lines);
  }

  @Override
  public void run(Node node) {
    Replicated group = get(node.mesh().replicate("spec-pbft", Journal::new, Consensus.PBFT));
    node.barrier("joined");

    String own = node.myself().name();
    String soFar = get(node.repeat(() -> group.propose(Bytes.utf8(own)))).asUtf8();
    node.barrier("proposed");

    String order = get(node.repeat(() -> group.read(Bytes.EMPTY))).asUtf8();
    assertEquals(
        List.of("a", "b", "c"), order.chars().sorted().mapToObj(Character::toString).toList());
    assertEquals(order.substring(0, order.indexOf(own) + 1), soFar);
    eventually(
        () -> assertEquals(order, get(node.repeat(() -> group.readStale(Bytes.EMPTY))).asUtf8()));
    eventually(() -> assertNotEquals(Optional.of(new PeerId(SILENT)), group.leader()));
  }
}
