package dev.mesh.multijvm.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops, kills and freezes leaders while clients use the shared memory. */
@Tag("long")
class FaultyPeersIT {
  /** Longer than the time-out of the peers for a call. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(15);

  @TempDir private static Path folder;

  private static TestMesh mesh;

  @BeforeAll
  static void start() {
    mesh = TestMesh.of("FaultyPeersIT", folder, 3, 3).startAll();
  }

  @AfterAll
  static void stop() {
    mesh.close();
  }

  @Test
  void memoryIsLinearizableWhileLeadersAreStoppedKilledAndFrozen() {
    List<Fault> faults = List.of(Fault.stop(mesh), Fault.kill(mesh), Fault.freeze(mesh));
    new ChaosRun("faulty-peers", mesh).run(faults, ChaosTime.duration());
  }

  @Test
  void aFrozenLeaderWritesNothingAfterItsReplacement() {
    Leaders leaders = new Leaders(mesh, "late");
    int frozen = leaders.await(leaders.all(), Leaders.NONE);
    int other = leaders.others(frozen).get(0);
    PeerAddress late = mesh.peer(frozen).address();
    PeerAddress live = mesh.peer(other).address();
    try (MemoryHttp http = new MemoryHttp("late", ANSWER_TIMEOUT)) {
      Answer.Written first =
          assertInstanceOf(Answer.Written.class, http.send(live, new Call.Put("x", "first")));

      mesh.peer(frozen).freeze();
      // The operating system accepts the connection, and the request waits until the process
      // resumes.
      CompletableFuture<Answer> toFrozen =
          CompletableFuture.supplyAsync(
              () -> http.send(late, new Call.CompareAndSet("x", first.version(), "late")));
      leaders.await(leaders.others(frozen), frozen);
      await()
          .atMost(TestPeer.TIMEOUT)
          .until(
              () -> http.send(live, new Call.Put("x", "second")), Answer.Written.class::isInstance);
      assertFalse(toFrozen.isDone(), "the peer resumed too early");
      mesh.peer(frozen).resume();

      assertFalse(
          toFrozen.join() instanceof Answer.Written,
          () -> "a late write was accepted: " + toFrozen.join());
      for (PeerProcess peer : mesh.peers()) {
        // A peer that has just resumed may refuse reads for a while.
        Answer read =
            await()
                .atMost(TestPeer.TIMEOUT)
                .until(
                    () -> http.send(peer.address(), new Call.Get("x")),
                    Answer.Found.class::isInstance);
        assertEquals("second", ((Answer.Found) read).value(), peer.name());
      }
    }
  }
}
