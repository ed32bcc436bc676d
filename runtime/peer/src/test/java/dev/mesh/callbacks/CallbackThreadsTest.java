package dev.mesh.callbacks;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.decision.Proposal;
import dev.mesh.events.MeshEvent;
import dev.mesh.lock.Lease;
import dev.mesh.lock.Session;
import dev.mesh.memory.Memory;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Replicated;
import dev.mesh.task.Task;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Checks at a running peer that the application's code stays off the mesh's threads. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CallbackThreadsTest {

  /** The methods whose code {@link #blockedListenersDelayNothing} blocks. */
  private static final Set<String> ON_CALLBACK_THREADS =
      Set.of(
          "Decisions.validate",
          "Lease.onLost",
          "MeshEvents.subscribe",
          "MeshEvents.subscribeToAll",
          "MeshGossip.contribute",
          "MeshGossip.subscribe",
          "Session.onEnded",
          "TypedMemory.update");

  /** Handlers run in the slots for tasks, and a state machine runs on the replicas' thread. */
  private static final Set<String> ELSEWHERE =
      Set.of("Decisions.onApproved", "Tasks.handle", "HandlerRegistry.handle", "Mesh.replicate");

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Mesh mesh;

  private final Map<String, String> threads = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> gate = new CompletableFuture<>();

  @BeforeAll
  static void start() {
    app =
        MeshOfOne.start(
            folder, "mesh { locks.session-timeout = 2m, replication.call-timeout = 60s }");
    mesh = join(app.mesh().ready());
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  @Test
  @Order(Integer.MAX_VALUE) // the walk also calls the operator's verbs
  void everyStageOfTheApiCompletesOnACallbackThread() throws Exception {
    ApiWalk walk = new ApiWalk();
    walk.visit(Mesh.class, mesh);
    assertEquals(Set.of(), walk.faulty, "return these stages through MeshFacade");
    Set<String> deepest = Set.of("Lease.release", "TaskClaims.claim", "Replicated.propose");
    assertTrue(walk.withStages.containsAll(deepest), walk.withStages::toString);
    walk.takingCode.removeAll(ON_CALLBACK_THREADS);
    walk.takingCode.remove("MeshEvents.recordPbft"); // its interface is that of plain records
    assertEquals(ELSEWHERE, walk.takingCode, "run new callbacks on a Lane, and test them here");
  }

  @Test
  void blockedListenersDelayNothing() {
    try {
      Session session = join(mesh.openSession("test", SOON));
      Lease lease = join(session.lock("lost").acquire(SOON));
      session.onEnded(() -> block("Session.onEnded", 0));
      lease.onLost(() -> block("Lease.onLost", 0));
      session.close();
      mesh.events().subscribe(event -> block("MeshEvents.subscribe", 0));
      mesh.events().subscribeToAll(event -> block("MeshEvents.subscribeToAll", 0));
      mesh.events().record(mesh.self(), new MeshEvent.SystemReplaced("a test"));
      mesh.gossip().contribute("slow", () -> block("MeshGossip.contribute", 1));
      mesh.gossip().subscribe("slow", (key, value) -> block("MeshGossip.subscribe", 0));
      join(mesh.gossip().publish("slow", new byte[1]));
      mesh.decisions().validate("slow", motion -> block("Decisions.validate", Optional.empty()));
      mesh.decisions().propose(Proposal.of("later").type("slow"));
      mesh.memory("slow", String.class).update("key", "", old -> block("TypedMemory.update", "x"));

      await().until(() -> threads.keySet().equals(ON_CALLBACK_THREADS));
      threads.forEach((name, thread) -> assertTrue(thread.startsWith("mesh-callback-"), name));
      mesh.tasks().handle("quick", task -> CompletableFuture.completedStage(task.payload()));
      join(mesh.tasks().submit(Task.of("quick")));
      join(mesh.gossip().publish("quick", new byte[1]));
      assertTrue(join(mesh.lock("lost").acquire(SOON)).isHeld());
    } finally {
      gate.complete(null);
    }
  }

  private <T> T block(String name, T result) {
    threads.put(name, Thread.currentThread().getName());
    gate.join();
    return result;
  }

  @Test
  void moreCallbacksThanThreadsWaitForCallsOfTheirOwn() {
    Memory memory = mesh.memory("nested");
    List<CompletionStage<Boolean>> all = new ArrayList<>();
    for (int i = 0; i < 2 * Callbacks.THREADS; i++) {
      String key = "key-" + i;
      all.add(
          memory
              .put(key, new byte[1])
              .thenApply(version -> join(memory.get(key).thenApply(Optional::isPresent))));
    }
    all.forEach(it -> assertTrue(join(it)));
  }

  @Test
  void aCallOnTheReplicasLoopIsAnsweredWithoutAnotherThread() throws Exception {
    Replicated echo = join(mesh.replicate("echo", ApiWalk.Echo::new));
    CompletionStage<Bytes> answer = echo.loop().submit(() -> echo.propose(Bytes.utf8("x"))).get();
    assertFalse(answer instanceof CallbackFuture);
    assertEquals("x", join(answer).asUtf8());
  }
}
