package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.FileTrees;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Backs up four pBFT replicas, loses all their disks and keys, and restores them as a new mesh. */
@Tag("long")
class PbftBackupIT {
  @TempDir private Path backups;
  @TempDir private Path laterBackups;
  private MeshCluster cluster;
  private String decision;

  @MeshTest(peers = 4, pbft = true, mode = MeshTest.Mode.ONE_JVM)
  void aRestoredGroupContinuesTheVoteFromTheBackup(MeshCluster started) throws IOException {
    cluster = started;
    decision =
        send(0, "/v1/decisions", "{\"body\":\"b\",\"protocol\":\"pbft\",\"deadline\":\"1h\"}")
            .body()
            .path("id")
            .asText();
    vote(0, true);
    vote(1, true);
    await()
        .atMost(TestPeer.TIMEOUT)
        .untilAsserted(
            () -> Programs.mesh(0, "backup", backups, "--mesh", cluster.peer(3).address().base()));
    vote(2, false);

    Path file = restore();
    IntStream.range(0, 4).forEach(cluster::restart);
    cluster.awaitHealthy();
    assertEquals("approved", vote(2, true).body().path("status").asText());

    // No checkpoint is stable yet, so a replica must begin with the backup again.
    cluster.kill(3);
    cluster.restart(3);
    await()
        .atMost(TestPeer.TIMEOUT)
        .untilAsserted(
            () -> assertHas("approved", cluster.client(3).get("/v1/decisions").body().toString()));

    // The ids of restored groups depend on the backup, and the signatures on these ids.
    await()
        .atMost(TestPeer.TIMEOUT)
        .untilAsserted(() ->
            Programs.mesh(
                0, "backup", laterBackups, "--final", "--mesh", cluster.peer(3).address().base()));

    // A sealed mesh reads its pBFT groups, and refuses their commands.
    assertHas("approved", cluster.client(0).get("/v1/decisions/" + decision).body().toString());
    assertHas(
        "mesh unseal",
        Programs.mesh(
            3, "propose", "b", "--protocol=pbft", "--mesh", cluster.peer(0).address().base()));

    Files.writeString(file, "damage");
    assertHas(
        "pbft.backup is missing or damaged",
        Programs.mesh(1, "restore", backups, "--data", backups.resolve("other")));
  }

  /** Replaces all data folders and the trust list. Returns the backup's file for pBFT. */
  private Path restore() throws IOException {
    for (int peer = 0; peer < 4; peer++) {
      cluster.kill(peer);
      FileTrees.delete(dataFolder(peer));
    }
    String printed =
        Programs.mesh(0, "restore", backups, "--name=p0", "--data", dataFolder(0), "--json");
    Path file = Path.of(new ObjectMapper().readTree(printed).path("pbft").asText());
    Path list = Path.of(cluster.settings(0).getString("mesh.pbft.trust-list"));
    List<String> old = Files.readAllLines(list);
    Files.write(list.resolveSibling("old-list"), old);
    List<String> lines =
        new ArrayList<>(List.of(TrustList.RESTORE + " " + file, TrustList.SIGNED_BY + " old-list"));
    for (int peer = 0; peer < 4; peer++) {
      String address = old.get(peer).split(" ", 3)[1];
      lines.add(TrustList.line("p" + peer, address, SigningKey.in(dataFolder(peer)).publicKey()));
    }
    Files.write(list, lines);
    return file;
  }

  private Path dataFolder(int peer) {
    return Path.of(cluster.settings(peer).getString("mesh.data-dir"));
  }

  private TestClient.Reply vote(int peer, boolean approves) {
    return send(
        peer,
        "/v1/decisions/" + decision + "/votes",
        "{\"voter\":\"p%d\",\"approve\":%b}".formatted(peer, approves));
  }

  private TestClient.Reply send(int peer, String path, String body) {
    TestClient.Reply reply =
        await()
            .atMost(TestPeer.TIMEOUT)
            .until(() -> cluster.client(peer).post(path, body), it -> it.status() != 503);
    assertEquals(2, reply.status() / 100, reply::toString);
    return reply;
  }
}
