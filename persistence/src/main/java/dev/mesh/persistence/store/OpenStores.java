package dev.mesh.persistence.store;

import dev.mesh.persistence.store.Store.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The open stores of this class loader, by the real paths of their folders. A store has one user at
 * a time: a second one is refused while the first runs, and waits while the first stops. The {@link
 * FolderLock} keeps out other class loaders and processes. Thread-safe.
 */
public final class OpenStores {
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);
  private static final long CHECK_MILLIS = 50;

  private static final Map<Path, Shared> OPEN = new HashMap<>();

  // Stores with a failed write. Only a new process may open them again.
  private static final Map<Path, StoreException> FAILED = new HashMap<>();

  private OpenStores() {}

  /** The state of a store's user. */
  enum UserState {
    RUNNING,
    STOPPING,
    /** The user no longer writes. Its lease may stay open while its successor starts. */
    STOPPED
  }

  private static final class Shared {
    final Store store;
    int leases;
    Supplier<UserState> latestUser = () -> UserState.STOPPED;

    Shared(Store store) {
      this.store = store;
    }
  }

  /**
   * A counted reference to an open store. The store is closed when its last lease is closed.
   * Closing a lease twice does nothing.
   */
  public static final class Lease implements AutoCloseable {
    private final Path folder;
    private final Store store;
    private boolean closed;

    private Lease(Path folder, Store store) {
      this.folder = folder;
      this.store = store;
    }

    public Store store() {
      return store;
    }

    @Override
    public void close() {
      synchronized (OPEN) {
        if (!closed) {
          closed = true;
          release(folder);
        }
      }
    }
  }

  /**
   * Opens the store in {@code folder} for a user that runs until it closes the lease.
   *
   * @throws StoreException as {@link Store#open}, or if a write to that store has failed in this
   *     process
   */
  public static Lease acquire(Path folder, StoreSettings settings, Migrator migrator) {
    return acquire(folder, settings, engine -> engine, migrator, () -> UserState.RUNNING);
  }

  /**
   * Acquires a lease for a user that tells its state. A store that is taken over from a stopped
   * user keeps its settings.
   *
   * @param wrap may replace the engine, for example to inject failures in a test
   */
  static Lease acquire(
      Path folder,
      StoreSettings settings,
      UnaryOperator<Engine> wrap,
      Migrator migrator,
      Supplier<UserState> user) {
    Path absolute = folder.toAbsolutePath().normalize();
    synchronized (OPEN) {
      Path key = realPath(absolute);
      awaitStopOfUser(key, absolute);
      if (FAILED.containsKey(key)) {
        StoreException first = FAILED.get(key);
        throw new StoreException(first.getMessage(), first);
      }
      Shared shared = OPEN.get(key);
      if (shared == null) {
        shared = new Shared(Store.open(absolute, settings, wrap, migrator));
        key = realPath(absolute); // the folder may be new
        OPEN.put(key, shared);
      }
      shared.leases++;
      shared.latestUser = user;
      return new Lease(key, shared.store);
    }
  }

  private static void awaitStopOfUser(Path key, Path folder) {
    long start = System.nanoTime();
    for (UserState it = stateOfUser(key); it != UserState.STOPPED; it = stateOfUser(key)) {
      if (it == UserState.RUNNING) {
        throw FolderLock.inUseHere(folder);
      } else if (System.nanoTime() - start > STOP_TIMEOUT.toNanos()) {
        throw new StoreException(
            "data folder %s is in use by an actor system that has not stopped within %s s; wait until it has terminated, or restart the process"
                .formatted(folder, STOP_TIMEOUT.toSeconds()));
      }
      try {
        OPEN.wait(CHECK_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new StoreException(
            "the wait for data folder %s was interrupted".formatted(folder), e);
      }
    }
  }

  private static UserState stateOfUser(Path key) {
    return OPEN.containsKey(key) ? OPEN.get(key).latestUser.get() : UserState.STOPPED;
  }

  private static Path realPath(Path absolute) {
    try {
      return absolute.toRealPath();
    } catch (IOException e) {
      return absolute; // Store.open creates the folder, or says what is wrong
    }
  }

  private static void release(Path folder) {
    Shared shared = OPEN.get(folder);
    shared.leases--;
    if (shared.leases == 0) {
      OPEN.remove(folder);
      try {
        shared.store.close(); // writes what is queued, which may fail
      } finally {
        shared.store.failure().ifPresent(failure -> FAILED.put(folder, failure));
      }
    }
  }
}
