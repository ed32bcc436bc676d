package dev.mesh.client.lock;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;

/** The open leases that the threads of one handler's run have acquired. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class HeldLocks {
  private static final ThreadLocal<HeldLocks> CURRENT = new ThreadLocal<>();

  private final Set<RemoteLease> leases = ConcurrentHashMap.newKeySet();

  static Optional<HeldLocks> ofThisThread() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** Runs the work on this thread, and records the leases that the work acquires. */
  public void recordDuring(Runnable work) {
    CURRENT.set(this);
    try {
      work.run();
    } finally {
      CURRENT.remove();
    }
  }

  /** Returns the name of a lock whose lease is open, if there is one. */
  public Optional<String> any() {
    return leases.stream().map(RemoteLease::name).findAny();
  }

  void add(RemoteLease lease) {
    leases.add(lease);
  }

  void remove(RemoteLease lease) {
    leases.remove(lease);
  }
}
