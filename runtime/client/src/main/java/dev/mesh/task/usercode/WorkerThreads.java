package dev.mesh.task.usercode;

import dev.mesh.task.HandlerThreads;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Makes the daemon threads of a worker. They inherit each {@code InheritableThreadLocal} from the
 * thread that has created this factory, and never from a handler that makes a pool grow.
 */
public final class WorkerThreads implements ThreadFactory {
  /** Virtual threads are made ahead, because their parent costs far more than one of them. */
  private static final int VIRTUAL_BATCH = 64;

  /** A thread that gets its work before it starts. */
  private static final class Blank {
    final Thread thread;
    Runnable work = () -> {};

    Blank(ThreadFactory factory) {
      thread = factory.newThread(() -> work.run());
      thread.setDaemon(true);
    }
  }

  private final Supplier<String> names;
  private final boolean isVirtual;
  private final ThreadFactory factory;
  private final Deque<Blank> blanks = new ArrayDeque<>();

  /** A platform thread that has not started, and so only holds the inherited values. */
  private Thread parent = new Thread(this::makeChildren);

  private CompletableFuture<List<Blank>> children = new CompletableFuture<>();

  public WorkerThreads(HandlerThreads kind, Supplier<String> names) {
    this.names = names;
    this.isVirtual = kind == HandlerThreads.VIRTUAL;
    this.factory = isVirtual ? Thread.ofVirtual().factory() : Thread::new;
  }

  /** Returns an executor that starts all work at once. */
  public ExecutorService newExecutor() {
    return isVirtual
        ? Executors.newThreadPerTaskExecutor(this)
        : Executors.newCachedThreadPool(this);
  }

  @Override
  public synchronized Thread newThread(Runnable work) {
    if (blanks.isEmpty()) {
      children = new CompletableFuture<>();
      parent.start();
      blanks.addAll(children.join());
    }
    Blank next = blanks.remove();
    next.work = work;
    next.thread.setName(names.get());
    return next.thread;
  }

  private void makeChildren() {
    try {
      parent = new Thread(this::makeChildren);
      children.complete(
          Stream.generate(() -> new Blank(factory)).limit(isVirtual ? VIRTUAL_BATCH : 1).toList());
    } catch (RuntimeException | Error e) {
      children.completeExceptionally(e);
    }
  }
}
