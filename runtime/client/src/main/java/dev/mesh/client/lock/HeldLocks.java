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

  /** Records the leases that this thread acquires, until it calls {@link #leave}. */
  public void enter() {
    CURRENT.set(this);
  }

  public void leave() {
    CURRENT.remove();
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
