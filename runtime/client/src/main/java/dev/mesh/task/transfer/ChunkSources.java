package dev.mesh.task.transfer;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Knows to which step of a run a chunk belongs, and whether that step may still emit. Thread-safe.
 */
public final class ChunkSources {
  /** One try of a step, or the code outside steps. */
  public static final class Source {
    private final String step;
    private boolean hasEnded;
    private volatile long lastBeatNanos = System.nanoTime();

    /** The first half of a surrogate pair with which the latest text has ended, or empty text. */
    private String half = "";

    /**
     * @param step empty text outside steps
     */
    public Source(String step) {
      this.step = step;
    }

    /** Notes that the try still makes progress. */
    public void beat() {
      lastBeatNanos = System.nanoTime();
    }

    public long lastBeatNanos() {
      return lastBeatNanos;
    }

    public synchronized boolean hasEnded() {
      return hasEnded;
    }

    /** Gives the step's name to an action that queues a chunk, strictly before the {@link #end}. */
    public synchronized void emit(Consumer<String> queue) {
      if (hasEnded) {
        throw new CancellationException(
            "this try of step '%s' has ended; emit only until the step returns".formatted(step));
      }
      beat();
      queue.accept(step);
    }

    /** Returns the characters that a further text completes. UTF-8 has no form for half of one. */
    public synchronized String wholeCharactersOf(String text) {
      String all = half.concat(text);
      boolean isSplit = !all.isEmpty() && Character.isHighSurrogate(all.charAt(all.length() - 1));
      int whole = all.length() - (isSplit ? 1 : 0);
      half = all.substring(whole);
      return all.substring(0, whole);
    }

    /** Does an action strictly before the {@link #end}, or not at all. */
    public synchronized void unlessEnded(Runnable action) {
      if (!hasEnded) {
        action.run();
      }
    }

    public synchronized void end() {
      hasEnded = true;
    }
  }

  private final Map<Thread, Source> working = new ConcurrentHashMap<>();
  private final Source outsideSteps = new Source("");

  /** Does the work of a try on this thread. */
  public <T> T during(Source source, Callable<T> work) throws Exception {
    working.put(Thread.currentThread(), source);
    try {
      return work.call();
    } finally {
      working.remove(Thread.currentThread());
    }
  }

  /** Returns the try whose work this thread does. */
  public Source ofThisStep() {
    return working.getOrDefault(Thread.currentThread(), outsideSteps);
  }

  /** Returns the source of this thread; empty if a step works that the thread might belong to. */
  public Optional<Source> ofThisThread(boolean isHandler) {
    return Optional.ofNullable(working.get(Thread.currentThread()))
        .or(() -> Optional.of(outsideSteps).filter(any -> isHandler || working.isEmpty()));
  }
}
