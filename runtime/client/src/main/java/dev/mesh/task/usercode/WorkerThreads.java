package dev.mesh.task.usercode;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * Makes the daemon threads of a worker. They inherit each {@code InheritableThreadLocal} from the
 * thread that has created this factory, and never from a handler that makes a pool grow.
 */
public final class WorkerThreads implements ThreadFactory {
  private final Supplier<String> names;

  /** A thread that has not started, and so only holds the inherited values. */
  private Thread parent = new Thread(this::makeChild);

  private Runnable work = () -> {};
  private CompletableFuture<Thread> child = new CompletableFuture<>();

  public WorkerThreads(Supplier<String> names) {
    this.names = names;
  }

  @Override
  public synchronized Thread newThread(Runnable next) {
    work = next;
    child = new CompletableFuture<>();
    parent.start();
    return child.join();
  }

  private void makeChild() {
    try {
      parent = new Thread(this::makeChild);
      Thread thread = new Thread(work, names.get());
      thread.setDaemon(true);
      child.complete(thread);
    } catch (RuntimeException | Error e) {
      child.completeExceptionally(e);
    }
  }
}
