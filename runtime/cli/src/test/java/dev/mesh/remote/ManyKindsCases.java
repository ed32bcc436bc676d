package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A worker with so many kinds that the idle ones share a claim. */
abstract class ManyKindsCases extends RemoteFixture {
  private static final int KINDS = 20;
  private static final int SLOTS = 2;

  /** The first kinds take long to join, so the cases use the last ones. */
  private static final int A = KINDS - 1;

  private static final int B = KINDS - 2;

  private final String name = "many-" + UUID.randomUUID();
  private final ThreadGroup group = new ThreadGroup(name);
  private final CountDownLatch gate = new CountDownLatch(1);
  private final List<String> blocked = new CopyOnWriteArrayList<>();
  private Proxy proxy;
  private Workflows workflows;

  @BeforeEach
  void openProxy() throws IOException {
    proxy = new Proxy(url());
  }

  @AfterEach
  void theLastCloseLeavesNoThread() {
    gate.countDown();
    workflows.close();
    proxy.close();
    until(() -> threads("mesh-(worker|session).*").isEmpty());
  }

  private void start(String address) {
    workflows =
        RemoteWorkflows.of(
            RemoteMesh.at(address), WorkerOptions.DEFAULT.name(name).sessionTimeout(LONG));
    IntStream.range(0, KINDS).forEach(it -> handle(it, SLOTS));
  }

  private void startBehindProxy() {
    start(proxy.url());
    until(() -> shareAClaim(A, B));
  }

  /** The worker's threads inherit the group, which tells them from those of other tests. */
  private void handle(int number, int slots) {
    Kind<String, String> kind =
        Kind.of(kind(number), String.class, String.class).exact().concurrency(slots);
    CompletableFuture.runAsync(
            () ->
                workflows.handle(
                    kind, (order, steps) -> steps.step("work", String.class, () -> work(order))),
            work -> new Thread(group, work).start())
        .join();
  }

  private String work(String order) throws InterruptedException {
    if (order.equals("block")) {
      blocked.add(order);
      gate.await();
    }
    return order;
  }

  private String kind(int number) {
    return name + "." + number + ".kind";
  }

  private String block(int number) {
    return mesh.submit(Task.of(kind(number), "block"));
  }

  private void assertRunsAtFirstAttempt(int number) {
    assertEquals(1, mesh.run(Task.of(kind(number), "pass"), LONG).attempt());
  }

  private boolean shareAClaim(int one, int other) {
    return proxy.requests.stream()
        .anyMatch(it -> it.contains(kind(one)) && it.contains(kind(other)));
  }

  private List<String> sessions() {
    return proxy.requests.stream()
        .filter(it -> it.startsWith("/v1/work "))
        .map(it -> it.replaceFirst(".*\"session\":\"([^\"]*)\".*", "$1"))
        .distinct()
        .toList();
  }

  private List<Thread> threads(String pattern) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(it -> group.equals(it.getThreadGroup()) && it.getName().matches(pattern))
        .toList();
  }

  @Test
  void exactKindsAreDeclaredAtOnceWithoutAThreadForEach() {
    start(proxy.url());

    until(() -> proxy.requests.stream().anyMatch(it -> it.contains(kind(A) + "/exact")));

    assertEquals(List.of(), threads("mesh-worker-[0-9]+"));
  }

  @Test
  void idleKindsShareOneThreadAndCloseSingly() {
    start(url());
    until(() -> threads("mesh-worker-claims").size() == 1);
    assertFalse(threads("mesh-worker-claims").get(0).isDaemon());
    assertEquals(1, threads("mesh-session-renewals").size());
    String running = block(A);
    until(() -> blocked.size() == 1);

    handle(B, SLOTS + 1); // closes the kind's worker during the shared claim
    IntStream.range(0, SLOTS + 1).forEach(any -> block(B));
    until(() -> blocked.size() == SLOTS + 2);
    mesh.run(Task.of(kind(0), "pass"), LONG);
    gate.countDown();
    assertEquals(1, mesh.result(running, LONG).attempt());
  }

  @Test
  void aFullKindHoldsOnlyItsSlotsAndHoldsUpNoOther() {
    startBehindProxy();
    List<String> ids = IntStream.range(0, 5).mapToObj(any -> block(A)).toList();
    until(() -> blocked.size() >= SLOTS);
    handle(KINDS, SLOTS);
    assertRunsAtFirstAttempt(KINDS);
    IntStream.range(0, A).forEach(this::assertRunsAtFirstAttempt);

    assertEquals(
        SLOTS, ids.stream().filter(id -> mesh.task(id).status() != TaskStatus.QUEUED).count());
    gate.countDown();
    ids.forEach(id -> assertEquals(1, mesh.result(id, LONG).attempt()));
    assertEquals(1, sessions().size());
    assertTrue(
        proxy.requests.stream()
            .filter(it -> it.startsWith("/v1/work "))
            .allMatch(it -> it.matches(".*\"max\":[1-%s],.*".formatted(SLOTS))),
        "a burst of one kind could fill a whole claim");
  }

  @Test
  void aRefusedKindHoldsUpNoOther() {
    proxy.forbids = request -> request.contains(kind(B - 1));
    startBehindProxy();
    assertFalse(shareAClaim(B - 1, A));

    AtomicBoolean isRefused = new AtomicBoolean();
    proxy.forbids =
        request -> {
          isRefused.compareAndSet(false, request.contains(kind(A)));
          return request.contains(kind(A));
        };
    assertRunsAtFirstAttempt(B - 2);
    until(isRefused::get);
    assertRunsAtFirstAttempt(B);
    proxy.forbids = request -> false;
    assertRunsAtFirstAttempt(A);
  }

  @Test
  void findsTheTaskOfALostClaimWhileAnotherKindKeepsTheSession() {
    startBehindProxy();
    String running = block(A);
    until(() -> blocked.size() == 1);
    AtomicBoolean isLost = new AtomicBoolean();
    proxy.loses = answer -> answer.contains(kind(B)) && !isLost.getAndSet(true);

    assertRunsAtFirstAttempt(B);
    assertTrue(isLost.get());
    gate.countDown();
    assertEquals(1, mesh.result(running, LONG).attempt());
  }

  @Test
  void allKindsGoOnUnderOneNewSession() {
    startBehindProxy();
    String running = block(A);
    until(() -> blocked.size() == 1);

    mesh.client().delete("/v1/sessions/" + sessions().get(0));
    until(() -> blocked.size() == 2);
    gate.countDown();
    mesh.result(running, LONG);
    mesh.run(Task.of(kind(B), "pass"), LONG);
    assertEquals(2, sessions().size());
  }
}
