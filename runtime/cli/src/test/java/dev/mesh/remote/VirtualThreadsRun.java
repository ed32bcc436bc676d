package dev.mesh.remote;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.slf4j.MDC;

/** The program of {@link VirtualThreadsTest}: runs handlers at a peer and at an outside worker. */
final class VirtualThreadsRun {
  private static final int TASKS = 100;
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  private final String door;
  private final Workflows workflows;

  private VirtualThreadsRun(String door, Workflows workflows) {
    this.door = door;
    this.workflows = workflows;
  }

  public static void main(String[] arguments) {
    try {
      int port = Ports.free();
      Mesh mesh =
          Mesh.builder(Path.of(arguments[0]))
              .httpPort(port)
              .set("mesh.tasks.virtual-threads", true)
              .start();
      RemoteMesh remote = RemoteMesh.at("http://127.0.0.1:" + port);
      new VirtualThreadsRun("peer", mesh.workflows()).checkAll();
      try (Workflows outside =
          RemoteWorkflows.of(remote, WorkerOptions.DEFAULT, HandlerThreads.VIRTUAL)) {
        new VirtualThreadsRun("outside", outside).checkAll();
      }
      new VirtualThreadsRun("peer", mesh.workflows()).aCleanUpWaitsForACallWhoseSocketWasClosed();
      new VirtualThreadsRun(
              "outside", RemoteWorkflows.of(remote, WorkerOptions.DEFAULT, HandlerThreads.VIRTUAL))
          .aCleanUpWaitsForACallWhoseSocketWasClosed();
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);
    }
    Runtime.getRuntime().halt(0); // an orderly stop would wait for the cancelled runs
  }

  private void checkAll() throws Exception {
    stepsBlockTogetherInTheirContext();
    aTimeOutAndACancelInterrupt();
    runsWaitForRoomInTheHeap();
  }

  private static boolean isVirtual() throws ReflectiveOperationException {
    return (Boolean) Thread.class.getMethod("isVirtual").invoke(Thread.currentThread());
  }

  private void stepsBlockTogetherInTheirContext() {
    Kind<Integer, String> kind =
        Kind.of("block-" + door, Integer.class, String.class).concurrency(TASKS);
    CountDownLatch blocked = new CountDownLatch(2 * TASKS);
    workflows.handle(
        kind,
        (number, steps) -> {
          TENANT.set("t" + number);
          steps.carry(TENANT);
          Step<String> block =
              Step.of(
                  "block",
                  String.class,
                  () -> {
                    steps.emit("begun");
                    blocked.countDown();
                    blocked.await();
                    return "%s %s %s".formatted(isVirtual(), TENANT.get(), MDC.get("mesh.kind"));
                  });
          List<Pending<String>> both = List.of(steps.start(block), steps.start(block));
          String seen = steps.all(both).get(1);
          // A result that is on its way makes the handler's next call wait for the sender.
          steps.step("pause", () -> Thread.sleep(1));
          Thread.sleep(2);
          return steps.step("last", Boolean.class, VirtualThreadsRun::isVirtual) + " " + seen;
        });
    List<TaskHandle<String>> runs =
        IntStream.range(0, TASKS).mapToObj(i -> workflows.start(kind.task(i))).toList();
    for (int i = 0; i < TASKS; i++) {
      assertEquals("true true t%d block-%s".formatted(i, door), runs.get(i).result());
    }
  }

  private void aTimeOutAndACancelInterrupt() throws InterruptedException {
    Kind<Void, Void> kind = Kind.of("stop-" + door, Void.class, Void.class);
    CountDownLatch hasTimedOut = new CountDownLatch(1);
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch isCancelled = new CountDownLatch(1);
    workflows.handle(
        kind,
        (none, steps) -> {
          Step<Boolean> slow = Step.of("slow", Boolean.class, () -> awaitInterrupt(hasTimedOut));
          try {
            steps.step(slow.retries(0).timeout(scaledSeconds(0.5)));
          } catch (TimeoutException expected) {
            steps.step(
                "endless",
                Boolean.class,
                () -> {
                  begun.countDown();
                  return awaitInterrupt(isCancelled);
                });
          }
          return null;
        });
    TaskHandle<Void> run = workflows.start(kind.task(null));
    assertTrue(hasTimedOut.await(SOON.toSeconds(), TimeUnit.SECONDS), "the time-out interrupts");
    assertTrue(begun.await(SOON.toSeconds(), TimeUnit.SECONDS), "the handler goes on");
    run.cancel();
    assertTrue(isCancelled.await(SOON.toSeconds(), TimeUnit.SECONDS), "the cancel interrupts");
  }

  private void aCleanUpWaitsForACallWhoseSocketWasClosed()
      throws IOException, InterruptedException {
    Kind<Integer, Void> kind = Kind.of("pay-" + door, Integer.class, Void.class);
    CountDownLatch isRefunded = new CountDownLatch(1);
    workflows.handle(
        kind,
        (port, steps) -> {
          try {
            steps.step("pay", Integer.class, () -> call(port));
          } catch (Cancelled cancel) {
            isRefunded.countDown();
          }
          return null;
        });
    try (ServerSocket bank = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      TaskHandle<Void> run = workflows.start(kind.task(bank.getLocalPort()));
      try (Socket payment = bank.accept()) {
        assertEquals(1, payment.getInputStream().read());
        run.cancel();
        assertEquals(-1, payment.getInputStream().read(), "the interrupt closes the socket");
        assertFalse(isRefunded.await(3, TimeUnit.SECONDS), "the refund overtakes the payment");
      }
    }
  }

  private static int call(int port) throws IOException {
    try (Socket bank = new Socket(InetAddress.getLoopbackAddress(), port)) {
      bank.getOutputStream().write(1);
      return bank.getInputStream().read();
    }
  }

  private static boolean awaitInterrupt(CountDownLatch interrupted) throws InterruptedException {
    try {
      return new CountDownLatch(1).await(1, TimeUnit.HOURS);
    } finally {
      interrupted.countDown();
    }
  }

  /** The payloads are together larger than the twelfth of the heap that runs may hold. */
  private void runsWaitForRoomInTheHeap() {
    int bytes = 4 << 20;
    Kind<byte[], Integer> kind = Kind.of("large-" + door, byte[].class, Integer.class);
    List<TaskHandle<Integer>> runs =
        IntStream.range(0, 8).mapToObj(i -> workflows.start(kind.task(new byte[bytes]))).toList();
    workflows.handle(
        kind,
        (payload, steps) -> {
          Thread.sleep(200); // holds the room, as a slow call would
          return payload.length;
        });
    runs.forEach(it -> assertEquals(bytes, it.result()));
  }
}
