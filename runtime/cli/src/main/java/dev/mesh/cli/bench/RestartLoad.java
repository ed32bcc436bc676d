package dev.mesh.cli.bench;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMesh;
import dev.mesh.task.Task;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that continuously write, read and submit tasks. Measures the longest time that each kind
 * of operation took.
 */
final class RestartLoad implements AutoCloseable {
  /** The operations use this many namespaces in turn, and so reach all replication groups. */
  private static final int NAMESPACES = 64;

  private static final int CLIENTS = 2;
  private static final long PAUSE_MILLIS = 5;
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);

  /** The kinds of operations. */
  enum Kind {
    WRITE,
    READ,
    TASK
  }

  /**
   * The measurements of one kind of operation.
   *
   * @param failures operations that failed even after retries
   */
  record Figures(long operations, long failures, Duration longest) {}

  private static final class Counter {
    private final AtomicLong operations = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();
  }

  private final Map<Kind, Counter> counters =
      Map.of(Kind.WRITE, new Counter(), Kind.READ, new Counter(), Kind.TASK, new Counter());
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicLong numbers = new AtomicLong();
  private final Map<Thread, RemoteMesh> inUse = new ConcurrentHashMap<>();
  private volatile RemoteMesh mesh;

  RestartLoad(List<URI> peers) {
    useOnly(peers);
  }

  /** Sends all following operations to these peers only, and waits for the earlier ones. */
  void useOnly(List<URI> peers) {
    mesh = new RemoteMesh(new MeshClient(peers, Credentials.NONE, RETRY_TIMEOUT));
    Duration timeout = RETRY_TIMEOUT.multipliedBy(2);
    if (!Pause.until(timeout, PAUSE_MILLIS, () -> inUse.values().stream().allMatch(mesh::equals))) {
      throw CliException.timedOut(
          "an operation has not ended within %d s; add --keep, and read the peers' logs"
              .formatted(timeout.toSeconds()));
    }
  }

  void start() {
    for (Kind kind : Kind.values()) {
      for (int i = 0; i < CLIENTS; i++) {
        Thread thread = new Thread(() -> run(kind), "bench-" + kind + "-" + i);
        threads.add(thread);
        thread.start();
      }
    }
  }

  private void run(Kind kind) {
    Counter counter = counters.get(kind);
    while (!ended.get()) {
      long start = System.nanoTime();
      try {
        operate(kind, numbers.incrementAndGet());
      } catch (ClientException e) {
        counter.failures.incrementAndGet();
      }
      counter.longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
      counter.operations.incrementAndGet();
      Pause.millis(PAUSE_MILLIS);
    }
  }

  private void operate(Kind kind, long number) {
    RemoteMesh current = mesh;
    inUse.put(Thread.currentThread(), current);
    RemoteMemory memory = current.memory("bench-" + number % NAMESPACES);
    switch (kind) {
      case WRITE -> memory.put("key", "value".getBytes(StandardCharsets.UTF_8));
      case READ -> memory.list("", "", 1);
      case TASK -> {
        String id = current.submit(Task.of("echo").id("restart-" + number).payload("hello"));
        while (!current.await(id, RETRY_TIMEOUT).status().terminal()) {
          Pause.millis(PAUSE_MILLIS);
        }
      }
    }
  }

  /** Returns the measurements since the last call, and resets them. */
  Figures take(Kind kind) {
    Counter counter = counters.get(kind);
    return new Figures(
        counter.operations.getAndSet(0),
        counter.failures.getAndSet(0),
        Duration.ofNanos(counter.longestNanos.getAndSet(0)));
  }

  @Override
  public void close() {
    ended.set(true);
    for (Thread thread : threads) {
      try {
        thread.join(RETRY_TIMEOUT.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
