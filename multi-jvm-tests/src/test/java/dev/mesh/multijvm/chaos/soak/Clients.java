package dev.mesh.multijvm.chaos.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Threads that each repeat some work until they are stopped. Used by one thread. */
final class Clients {
  private final Findings findings;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();

  Clients(Findings findings) {
    this.findings = findings;
  }

  /** Starts a thread that pauses before each repetition of its work. */
  void repeat(String name, Duration pause, Findings.Work work) {
    Findings.Work loop =
        () -> {
          while (!stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
            findings.attempt(name, work);
          }
        };
    Thread thread = new Thread(() -> findings.attempt(name, loop), name);
    threads.add(thread);
    thread.start();
  }

  /** Stops the threads, and waits for their current work. */
  void stop() throws InterruptedException {
    stopped.countDown();
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
