package dev.mesh.client;

import dev.mesh.causes.Causes;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** A thread that reads changes and passes them to a listener, until it is closed. */
@API(status = API.Status.INTERNAL)
public final class WatchThread<T> implements Watch {
  private static final System.Logger LOG = System.getLogger(Watch.class.getName());
  private static final long RETRY_MILLIS = 1_000;
  private static final long JOIN_MILLIS = 5_000;

  /** Reads changes for some time. The thread calls it again when it returns or breaks. */
  public interface Source<T> {
    void read(Consumer<T> changes) throws IOException;
  }

  /** Keeps the listener's exception from being taken for a broken connection. */
  private static final class ListenerFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ListenerFailure(RuntimeException cause) {
      super(cause);
    }
  }

  private final Source<T> source;
  private final Duration pause;
  private final Consumer<T> listener;
  private final Thread thread;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean isClosed;
  private boolean hasWarned;

  private WatchThread(String subject, Source<T> source, Duration pause, Consumer<T> listener) {
    this.source = source;
    this.pause = pause;
    this.listener = listener;
    this.thread = new Thread(this::run, "mesh-watch " + subject);
  }

  /** Starts a watch that pauses between two reads. */
  public static <T> Watch start(
      String subject, Source<T> source, Duration pause, Consumer<T> listener) {
    WatchThread<T> watch = new WatchThread<>(subject, source, pause, listener);
    watch.thread.setDaemon(true);
    watch.thread.start();
    return watch;
  }

  private void run() {
    try {
      while (!isClosed) {
        Thread.sleep(read() ? pause.toMillis() : RETRY_MILLIS);
      }
    } catch (Throwable thrown) {
      Throwable failure = thrown instanceof ListenerFailure ? thrown.getCause() : thrown;
      if (!isClosed) {
        LOG.log(Level.ERROR, thread.getName() + " has ended", failure);
        ended.completeExceptionally(failure);
      }
    }
    ended.complete(null);
  }

  /** Returns false if no peer has answered. */
  private boolean read() {
    try {
      source.read(this::pass);
    } catch (IOException broken) {
      LOG.log(Level.DEBUG, "{0} connects again: {1}", thread.getName(), Causes.describe(broken));
    } catch (ClientException e) {
      if (!e.isTemporary()) {
        throw e;
      } else if (!hasWarned) {
        LOG.log(Level.WARNING, "{0} waits for the mesh: {1}", thread.getName(), e.getMessage());
      }
      hasWarned = true;
      return false;
    }
    hasWarned = false;
    return true;
  }

  private void pass(T change) {
    try {
      if (!isClosed) {
        listener.accept(change);
      }
    } catch (RuntimeException e) {
      throw new ListenerFailure(e);
    }
    if (isClosed) {
      throw ClientException.unknownOutcome("the watch is closed");
    }
  }

  @Override
  public CompletionStage<Void> ended() {
    return ended.minimalCompletionStage();
  }

  @Override
  public void close() {
    isClosed = true;
    if (!thread.equals(Thread.currentThread())) {
      thread.interrupt();
      try {
        thread.join(JOIN_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
