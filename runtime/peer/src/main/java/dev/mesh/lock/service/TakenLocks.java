package dev.mesh.lock.service;

import dev.mesh.lock.Lease;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The locks that the threads of one piece of work have asked for. Thread-safe. */
public final class TakenLocks {
  private static final ThreadLocal<TakenLocks> OF_THREAD = new ThreadLocal<>();

  private record Request(String name, CompletableFuture<Lease> answer) {
    boolean isHeld() {
      return answer.isDone() && !answer.isCompletedExceptionally() && answer.join().isHeld();
    }
  }

  private final List<Request> requests = new ArrayList<>();

  /** Records the requests of this thread from now on. */
  public void enter() {
    OF_THREAD.set(this);
  }

  /** Stops recording the requests of this thread. */
  public void leave() {
    OF_THREAD.set(null);
  }

  /** Records a request, if this thread has entered. */
  static void record(String name, CompletableFuture<Lease> answer) {
    TakenLocks locks = OF_THREAD.get();
    if (locks != null) {
      locks.add(new Request(name, answer));
    }
  }

  private synchronized void add(Request request) {
    requests.removeIf(it -> it.answer().isDone() && !it.isHeld());
    requests.add(request);
  }

  /** Returns the name of a lock that is still held. */
  public synchronized Optional<String> findHeld() {
    return requests.stream().filter(Request::isHeld).map(Request::name).findFirst();
  }
}
