package dev.mesh.task.transfer;

import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.transfer.StartWindow.Place;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The room of one run in the heap: its share of the {@link HeapAccount}, and its places in the
 * {@link StartWindow} of its kind. The handler has a place unless it has steps at work, which have
 * their own, or waits for the account. An interrupt ends each wait. Thread-safe.
 */
public final class RunRoom {
  /** A wait shows on its task after this time. */
  private static final long QUIET_MILLIS = 1_000;

  /** The worker of a run. */
  public interface Host {
    /** Returns whether the run does nothing but wait for another task. */
    boolean awaitsTask();

    /** Shows a note as the progress of the task. */
    void progress(String note);

    /** Called when the run begins to wait for large values, so that small tasks may pass it. */
    default void waitsForRoom() {}

    /** Called when the handler has returned, so that the run only has its result to store. */
    default void hasResult() {}
  }

  /** The permission of a step to work. */
  public interface Turn {
    /** Says that the work begins, on this thread. */
    void begin();

    /** Ends the turn, after the step's result is stored. */
    void end();
  }

  private final StartWindow window;
  private final HeapAccount account;
  private final Host host;
  private final HeapAccount.Share share;
  private final Set<LargeValue> counted = ConcurrentHashMap.newKeySet();
  private volatile boolean hasLargeValues;
  private volatile boolean isClosed;
  private volatile Optional<String> progress = Optional.empty();
  private Optional<Place> own = Optional.empty();
  private boolean hasBegun;

  /** The number of steps and waits for which the handler has given its place up. */
  private int pauses;

  public RunRoom(StartWindow window, Host host) {
    this.window = window;
    this.account = window.account;
    this.host = host;
    this.share = new HeapAccount.Share(host::awaitsTask);
  }

  /** Waits until the handler may begin on this thread. */
  public void begin() throws InterruptedException {
    Place place = enter(false);
    place.begin();
    synchronized (this) {
      hasBegun = true;
      keep(place);
    }
  }

  /** Waits until a step may begin. */
  public Turn awaitTurn() throws InterruptedException {
    pause();
    Place place;
    try {
      place = enter(true);
    } catch (InterruptedException | RuntimeException e) {
      resume(window.resume());
      throw e;
    }
    return new Turn() {
      @Override
      public void begin() {
        place.begin();
      }

      @Override
      public void end() {
        resume(window.resume());
        window.leave(place);
      }
    };
  }

  /** Waits for room for a value that the run is about to read. A value counts once. */
  void take(LargeValue value) throws InterruptedException {
    hasLargeValues = true;
    if (isClosed) {
      return;
    } else if (!counted.contains(value) && !account.tryTake(share, value.length())) {
      awaitRoom(value.length());
    }
    counted.add(value);
  }

  /** Gives up the handler's place meanwhile, which the holders of the room may need to end. */
  private void awaitRoom(int bytes) throws InterruptedException {
    boolean hadPlace = pause();
    Optional<Place> place = Optional.empty();
    Wait wait = new Wait();
    try {
      account.take(share, bytes, wait::look);
      if (hadPlace) {
        place = Optional.of(window.enter(true, wait::look));
        place.get().begin();
      }
    } finally {
      resume(place.orElseGet(window::resume));
      wait.end();
    }
  }

  /** Counts a value that the run has made, while {@code upload} stores it. */
  <T> T whileStoring(int bytes, Supplier<T> upload) {
    hasLargeValues = true;
    window.recordMade(bytes);
    try {
      return upload.get();
    } finally {
      window.recordStored(bytes);
    }
  }

  /** Tells the host that the handler has returned. */
  public void recordResult() {
    host.hasResult();
  }

  /** Remembers the handler's own note, which comes back after a wait. */
  public void recordProgress(String note) {
    progress = Optional.of(note);
  }

  /** Frees all room but the places of steps that still work. May be called again. */
  public void close() {
    synchronized (this) {
      if (isClosed) {
        return;
      }
      isClosed = true;
      if (hasBegun && !hasLargeValues) {
        window.recordSmallRun();
      }
      giveUpPlace();
    }
    if (hasLargeValues) { // small runs take no lock of the whole JVM
      account.close(share);
    }
  }

  private Place enter(boolean isStep) throws InterruptedException {
    Wait wait = new Wait();
    try {
      return window.enter(
          isStep,
          () -> {
            if (window.isNarrowed()) {
              wait.look();
            }
          });
    } finally {
      wait.end();
    }
  }

  /** Returns whether the handler has had a place. */
  private synchronized boolean pause() {
    boolean hadPlace = own.isPresent();
    pauses++;
    giveUpPlace();
    return hadPlace;
  }

  private synchronized void resume(Place place) {
    pauses--;
    keep(place);
  }

  private void keep(Place place) {
    if (pauses == 0 && !isClosed) {
      own = Optional.of(place);
    } else {
      window.leave(place);
    }
  }

  private void giveUpPlace() {
    own.ifPresent(window::leave);
    own = Optional.empty();
  }

  /** Makes one wait of one thread visible. */
  private final class Wait {
    private boolean hasLooked;
    private boolean isShown;
    private long startMillis;

    void look() {
      long now = account.nowMillis.getAsLong();
      if (!hasLooked) {
        hasLooked = true;
        startMillis = now;
        host.waitsForRoom();
      } else if (!isShown && now - startMillis >= QUIET_MILLIS) {
        isShown = true;
        host.progress(
            "waits for room in the heap: large values take %d of %d bytes"
                .formatted(account.usedBytes(), account.capacity));
      }
    }

    void end() {
      if (isShown) {
        long millis = account.nowMillis.getAsLong() - startMillis;
        host.progress(progress.orElse("has waited %d ms for room in the heap".formatted(millis)));
      }
    }
  }
}
