package dev.mesh.persistence.store;

import dev.mesh.persistence.store.Store.Engine;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The open stores of this process, one for each folder. When one actor system replaces another,
 * both share the same store. Thread-safe.
 */
public final class OpenStores {
  private static final Map<Path, Shared> OPEN = new HashMap<>();

  // Stores with a failed write. Only a new process may open them again.
  private static final Map<Path, StoreException> FAILED = new HashMap<>();

  private OpenStores() {}

  private static final class Shared {
    final Store store;
    int users;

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
   * Returns a lease of the store in {@code folder}. Opens the store with {@code settings} if it is
   * not open; otherwise the settings are ignored.
   *
   * @throws StoreException as {@link Store#open}, or if a write to that store has failed in this
   *     process
   */
  public static Lease acquire(Path folder, StoreSettings settings) {
    return acquire(folder, settings, Migrator.installed());
  }

  /** Acquires a lease as {@link #acquire(Path, StoreSettings)} does, with these migrations. */
  public static Lease acquire(Path folder, StoreSettings settings, Migrator migrator) {
    return acquire(folder, settings, engine -> engine, migrator);
  }

  /**
   * Acquires a lease as {@link #acquire(Path, StoreSettings)} does. {@code wrap} may replace the
   * engine, for example to inject failures in a test.
   */
  static Lease acquire(Path folder, StoreSettings settings, UnaryOperator<Engine> wrap) {
    return acquire(folder, settings, wrap, Migrator.installed());
  }

  private static Lease acquire(
      Path folder, StoreSettings settings, UnaryOperator<Engine> wrap, Migrator migrator) {
    Path key = folder.toAbsolutePath().normalize();
    synchronized (OPEN) {
      Shared shared = OPEN.get(key);
      if (FAILED.containsKey(key)) {
        StoreException first = FAILED.get(key);
        throw new StoreException(first.getMessage(), first);
      }
      if (shared == null) {
        shared = new Shared(Store.open(key, settings, wrap, migrator));
        OPEN.put(key, shared);
      }
      shared.users++;
      return new Lease(key, shared.store);
    }
  }

  /** Returns whether anything in this process has a lease of the store in {@code folder}. */
  public static boolean isOpen(Path folder) {
    synchronized (OPEN) {
      return OPEN.containsKey(folder.toAbsolutePath().normalize());
    }
  }

  private static void release(Path folder) {
    Shared shared = OPEN.get(folder);
    shared.users--;
    if (shared.users == 0) {
      OPEN.remove(folder);
      try {
        shared.store.close(); // writes what is queued, which may fail
      } finally {
        shared.store.failure().ifPresent(failure -> FAILED.put(folder, failure));
      }
    }
  }
}
