package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.chaos.MemoryHttp;
import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.multijvm.upgrade.Builds;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts all peers one by one, as for an update, while clients use the peers that are running.
 * With {@code -Dmesh.previous.jar=JAR}, the peers begin with that build, and restart with the
 * current one. A build without feature levels cannot be upgraded one by one, so all its peers stop
 * first.
 */
@Tag("long")
class RollingRestartIT {
  private static final Logger LOG = LoggerFactory.getLogger(RollingRestartIT.class);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(15);
  private static final Optional<Path> PREVIOUS = Builds.NAMED;
  private static final int TASKS_AT_ONCE = 5;

  /** The pause between two calls of a client. */
  private static final long PAUSE_NANOS = 5_000_000;

  private final AtomicBoolean done = new AtomicBoolean();
  private final Map<String, String> written = new ConcurrentHashMap<>();
  private final Set<String> submitted = ConcurrentHashMap.newKeySet();
  private final AtomicLong longestWrite = new AtomicLong();
  private final AtomicLong longestTask = new AtomicLong();

  /** The peer that clients use now. */
  private volatile PeerProcess target;

  @Test
  void losesNothingWhilePeersAreRestartedOneByOne(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.of("RollingRestartIT", folder, 3, 3);
        MemoryHttp memory = new MemoryHttp("rolling", ANSWER_TIMEOUT)) {
      mesh.peers().forEach(peer -> PREVIOUS.ifPresentOrElse(peer::startBuild, peer::start));
      mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
      target = mesh.peer(1);
      CompletableFuture<Void> writes = CompletableFuture.runAsync(() -> write(memory));
      CompletableFuture<Void> tasks = CompletableFuture.runAsync(this::submit);
      boolean hasLevels = target.client().get("/v1/upgrade").status() != 404;
      if (hasLevels) {
        restartOneByOne(mesh);
      }
      await().atMost(TestPeer.TIMEOUT).until(() -> !written.isEmpty() && !submitted.isEmpty());
      done.set(true);
      writes.join();
      tasks.join();
      if (!hasLevels) {
        assertRefusesToRoll(mesh.peer(0));
        stopAllStartAll(mesh);
      }

      written.forEach((key, value) -> assertEquals(value, read(memory, key)));
      TestClient client = mesh.peer(0).client();
      TaskChecks.awaitCompleted(client, submitted);
      TaskChecks.assertAcceptedOnce(mesh.peers(), client, submitted);
    }
  }

  private void restartOneByOne(TestMesh mesh) {
    for (int i = 0; i < mesh.peers().size(); i++) {
      target = mesh.peer((i + 1) % mesh.peers().size());
      restart(mesh.peer(i));
    }
  }

  /** Checks that this build names the remedy, and leaves the folder to the previous build. */
  private static void assertRefusesToRoll(PeerProcess peer) {
    assertEquals(0, peer.stop(), peer.jvm()::logTail);
    peer.start();
    assertEquals(1, peer.jvm().awaitExit(TestPeer.TIMEOUT));
    assertTrue(peer.jvm().logTail().contains("stop all peers of the mesh"), peer.jvm()::logTail);
    peer.startBuild(PREVIOUS.orElseThrow());
    peer.awaitHealth("ok");
  }

  private static void stopAllStartAll(TestMesh mesh) {
    mesh.peers().forEach(PeerProcess::stop);
    mesh.peers().forEach(PeerProcess::start);
    mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
  }

  private static void startCurrentBuild(PeerProcess peer) {
    PREVIOUS.ifPresentOrElse(jar -> peer.startBuild(Builds.current()), peer::start);
  }

  private void restart(PeerProcess peer) {
    await("it is safe to stop " + peer.name())
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .until(target.client()::isSafeToStopOne);
    longestWrite.set(0);
    longestTask.set(0);
    long start = System.nanoTime();
    assertEquals(0, peer.stop(), peer.jvm()::logTail);
    long stopped = System.nanoTime();
    startCurrentBuild(peer);
    peer.awaitHealth("ok");
    LOG.info(
        "{} stopped in {} ms and was healthy again after {} ms; the longest write took {} ms, the"
            + " longest task {} ms",
        peer.name(),
        millis(stopped - start),
        millis(System.nanoTime() - stopped),
        millis(longestWrite.get()),
        millis(longestTask.get()));
  }

  private static long millis(long nanos) {
    return Duration.ofNanos(nanos).toMillis();
  }

  /** Writes one new key after another, and repeats each write until it is acknowledged. */
  private void write(MemoryHttp memory) {
    for (int i = 0; !done.get(); i++) {
      String key = "k" + i;
      long start = System.nanoTime();
      while (!(memory.send(target.address(), new Call.Put(key, "v" + i))
          instanceof Answer.Written)) {
        LockSupport.parkNanos(PAUSE_NANOS);
      }
      longestWrite.accumulateAndGet(System.nanoTime() - start, Math::max);
      written.put(key, "v" + i);
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private void submit() {
    for (int i = 0; !done.get(); i++) {
      long start = System.nanoTime();
      try {
        List<ObjectNode> tasks = TestTasks.sleeping("b" + i, TASKS_AT_ONCE, 10);
        List<String> ids = TestTasks.acknowledged(target.client().submit(tasks));
        submitted.addAll(ids);
        TaskChecks.awaitCompleted(() -> target.client(), ids);
        longestTask.accumulateAndGet(System.nanoTime() - start, Math::max);
      } catch (UncheckedIOException e) {
        // Tasks without an acknowledgement may be lost.
      }
    }
  }

  /** Reads a value. A busy peer may refuse reads for a moment, while it hears no majority. */
  private String read(MemoryHttp memory, String key) {
    Answer answer =
        await(key)
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .atMost(ANSWER_TIMEOUT)
            .until(
                () -> memory.send(target.address(), new Call.Get(key)),
                it -> !(it instanceof Answer.Failed));
    return assertInstanceOf(Answer.Found.class, answer, key).value();
  }
}
