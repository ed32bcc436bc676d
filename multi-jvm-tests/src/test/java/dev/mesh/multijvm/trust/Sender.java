package dev.mesh.multijvm.trust;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.TestPeer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A thread that sends its name to the {@link Tally}, one request after the other, with no retry.
 * The answer to request n must be n, so a request that fails, is lost or runs twice fails the test.
 */
final class Sender {
  final String name;
  final Party party;
  private final AtomicLong answered = new AtomicLong();
  private final AtomicLong longestNanos = new AtomicLong();
  private final CompletableFuture<Void> running;
  private volatile boolean isStopped;

  Sender(String name, Party party) {
    this.name = name;
    this.party = party;
    this.running = CompletableFuture.runAsync(this::send, task -> new Thread(task, name).start());
  }

  private void send() {
    while (!isStopped) {
      long startNanos = System.nanoTime();
      assertEquals(Long.toString(answered.get() + 1), party.count(name), name);
      longestNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
      answered.incrementAndGet();
    }
  }

  /** Waits for further answers, unless this sender has stopped. */
  void awaitProgress() {
    long wanted = answered.get() + 5;
    await(name).atMost(TestPeer.TIMEOUT).until(() -> running.isDone() || answered.get() >= wanted);
    running.getNow(null);
  }

  /** Waits for the open request, and returns the number of all requests. */
  long stop() {
    isStopped = true;
    running.join();
    return answered.get();
  }

  /** Returns the longest wait since the last call. */
  Duration takeLongestWait() {
    return Duration.ofNanos(longestNanos.getAndSet(0));
  }
}
