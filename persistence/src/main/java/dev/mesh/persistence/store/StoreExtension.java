package dev.mesh.persistence.store;

import com.typesafe.config.Config;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.store.OpenStores.UserState;
import java.nio.file.Path;
import java.util.concurrent.RejectedExecutionException;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * The store of an actor system. The system's owner can pass a store to {@link #use}. Otherwise, the
 * store in {@code mesh.data-dir} is opened at first use and released when the system ends.
 * Thread-safe.
 */
public final class StoreExtension implements Extension {
  private static final AbstractExtensionId<StoreExtension> ID =
      Extensions.classic(StoreExtension::new);

  private final ExtendedActorSystem system;
  private Store store; // null until first use
  private boolean isGiven;

  private StoreExtension(ExtendedActorSystem system) {
    this.system = system;
  }

  public static StoreExtension get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Sets the store of this system. The caller has opened the store, and must close it after the
   * system has ended.
   *
   * @throws IllegalStateException if this system already uses another store
   */
  public synchronized void use(Store given) {
    if (store != null && store != given) {
      throw new IllegalStateException(
          "actor system %s already uses the store in %s; call StoreExtension.use before the first persistent actor starts"
              .formatted(system.name(), store.folder()));
    }
    isGiven |= store == null;
    store = given;
  }

  /** Returns whether the store came from {@link #use}, and not from the settings. */
  public synchronized boolean isGiven() {
    return isGiven;
  }

  /**
   * Returns this system's store. The first call waits for a system that is stopping on the folder.
   *
   * @throws StoreException if {@code mesh.data-dir} is not set, is in use, or cannot be opened
   */
  public synchronized Store store() {
    if (store == null) {
      Config config = system.settings().config();
      String folder = config.getString("mesh.data-dir");
      if (folder.isBlank()) {
        throw new StoreException(
            "mesh.data-dir is not set; name the folder in which this peer keeps its data");
      }
      OpenStores.Lease lease =
          OpenStores.acquire(
              Path.of(folder),
              StoreSettings.of(config),
              engine -> engine,
              Migrator.installed(),
              this::state);
      try {
        system.registerOnTermination(lease::close);
      } catch (RejectedExecutionException e) {
        lease.close();
        throw new StoreException("this peer is ending", e);
      }
      store = lease.store();
    }
    return store;
  }

  /**
   * Counts the system as stopped once its actors have stopped. A termination callback that starts
   * the successor may run before the callback that closes the lease.
   */
  private UserState state() {
    if (system.provider().terminationFuture().isCompleted()) {
      return UserState.STOPPED;
    }
    return system.isTerminating() || CoordinatedShutdown.get(system).getShutdownReason().isPresent()
        ? UserState.STOPPING
        : UserState.RUNNING;
  }
}
