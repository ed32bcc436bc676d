package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.chaos.MemoryHttp;
import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.Voters;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes or replaces the data of peers, and checks that the mesh loses no acknowledged write. */
@Tag("lane2")
class ReplacedDisksIT {
  private static final int PEERS = 3;
  private static final int KEYS = 48;

  @TempDir Path folder;

  private final MemoryHttp memory = new MemoryHttp("disks", Duration.ofSeconds(20));
  private final List<String> written = new ArrayList<>();

  @AfterEach
  void close() {
    memory.close();
  }

  @Test
  void losesNoWriteWhenDisksAreReplacedOneByOne() {
    try (TestMesh mesh = TestMesh.of("ReplacedDisksIT", folder, PEERS, PEERS).startAll()) {
      for (PeerProcess replaced : mesh.peers().subList(1, PEERS)) {
        write(mesh.peer(0), "before-" + replaced.name());
        String lost = replaced.client().id();
        replaced.kill();
        TestFolders.delete(folder.resolve(replaced.name()));
        replaced.start();
        replaced.awaitHealth("ok");
        Voters.awaitReplaced(mesh.peer(0).client(), lost, PEERS);
      }
      mesh.peer(0).kill();
      assertAllRead(mesh.peer(1));
      write(mesh.peer(2), "after");
    }
  }

  @Test
  @Tag("long")
  void losesNoWriteWhenAPeerIsRestoredFromAnOldBackup() {
    try (TestMesh mesh = TestMesh.of("RestoredFolderIT", folder, PEERS, PEERS).startAll()) {
      PeerProcess restored = mesh.peer(2);
      String old = restored.client().id();
      write(mesh.peer(0), "before-the-copy");
      mesh.killAll();
      Path data = folder.resolve(restored.name());
      Path copy = folder.resolve("copy");
      TestFolders.copy(data, copy);

      mesh.startAll();
      write(mesh.peer(0), "at-all");
      mesh.peer(1).kill();
      write(mesh.peer(0), "at-the-restored-and-one-more");
      mesh.peers().forEach(PeerProcess::kill);
      TestFolders.delete(data);
      TestFolders.copy(copy, data);

      mesh.startAll();
      Voters.awaitReplaced(mesh.peer(0).client(), old, PEERS);
      assertAllRead(mesh.peer(1));
      write(restored, "after");
    }
  }

  @Test
  void onePeerContinuesAfterTheTwoOthersAreForgotten() {
    try (TestMesh mesh = TestMesh.of("ForgottenPeersIT", folder, PEERS, PEERS).startAll()) {
      PeerProcess survivor = mesh.peer(0);
      List<PeerProcess> lost = mesh.peers().subList(1, PEERS);
      List<String> ids = lost.stream().map(peer -> peer.client().id()).toList();
      write(mesh.peer(1), "before");
      assertEquals(409, survivor.client().forget(ids).status(), "live peers cannot be forgotten");
      lost.forEach(PeerProcess::kill);
      long lossMicros = 1_000 * System.currentTimeMillis();
      await("the lost peers are forgotten")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> survivor.client().forget(ids).status() == 200);
      write(survivor, "alone");
      assertAllRead(survivor);
      assertNumbersAbove(lossMicros, survivor);

      PeerProcess back = lost.get(0);
      back.start();
      assertEquals(1, back.jvm().awaitExit(TestPeer.TIMEOUT));
      assertTrue(back.jvm().logTail().contains("forgotten"), back.jvm()::logTail);
      TestFolders.delete(folder.resolve(back.name()));
      back.start();
      back.awaitHealth("ok");
      Voters.awaitCounts(survivor.client(), 2);
      assertAllRead(back);
    }
  }

  private static void assertNumbersAbove(long floor, PeerProcess peer) {
    JsonNode session = post(peer, "/v1/sessions", "{'timeout':'60s'}").path("id");
    post(peer, "/v1/tasks", "{'id':'t','kind':'book'}");
    List<JsonNode> numbers =
        List.of(
            post(peer, "/v1/locks/l", "{'session':%s}".formatted(session)).at("/token"),
            post(peer, "/v1/work", "{'worker':'w','kinds':['book'],'wait':'20s'}").at("/0/token"),
            post(peer, "/v1/memory/n", "{'write':[{'key':'k','value':1}]}").at("/versions/k"));
    assertTrue(numbers.stream().allMatch(it -> it.asLong() > floor), numbers::toString);
  }

  private static JsonNode post(PeerProcess peer, String path, String json) {
    return await(path)
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> peer.client().post(path, json.replace('\'', '"')), it -> it.status() / 100 == 2)
        .body();
  }

  private void write(PeerProcess peer, String prefix) {
    for (int i = 0; i < KEYS; i++) {
      String key = prefix + "-" + i;
      await(key + " is written")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> memory.send(peer.address(), new Call.Put(key, key)), this::isWritten);
      written.add(key);
    }
  }

  private boolean isWritten(Answer answer) {
    return answer instanceof Answer.Written;
  }

  private void assertAllRead(PeerProcess peer) {
    for (String key : written) {
      Answer answer =
          await(key + " is read")
              .atMost(TestPeer.TIMEOUT)
              .until(() -> memory.send(peer.address(), new Call.Get(key)), this::isKnown);
      assertEquals(key, assertInstanceOf(Answer.Found.class, answer, key).value());
    }
  }

  private boolean isKnown(Answer answer) {
    return answer instanceof Answer.Found || answer instanceof Answer.Absent;
  }
}
