package dev.mesh.peer;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.lock.Lease;
import dev.mesh.lock.LockException;
import dev.mesh.lock.MeshLock;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.StableHash;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.coordination.lease.LeaseSettings;

/**
 * Pekko's lease {@code mesh.coordination.lease}, for cluster singletons, shards and the split brain
 * resolver. The lease is a lock of the mesh, held by this peer's lock session. Thread-safe.
 */
public final class PekkoLease extends org.apache.pekko.coordination.lease.javadsl.Lease {
  private static final int MAX_READABLE_NAME = 160;

  private final OpenCalls calls;
  private final LeaseSettings settings;
  private final CompletionStage<MeshLock> lock;

  /** The latest request for the lock. The result is empty if another owner held the lock. */
  private CompletableFuture<Optional<Lease>> request =
      CompletableFuture.completedFuture(Optional.empty());

  /** The latest callback for {@link #request}. The callback runs if the lock is lost. */
  private AtomicReference<Runnable> onLost = new AtomicReference<>();

  /** Pekko calls this constructor, perhaps while its cluster starts, so it must not block. */
  public PekkoLease(LeaseSettings settings, ExtendedActorSystem classic) {
    this.settings = settings;
    ActorSystem<?> system = Adapter.toTyped(classic);
    this.calls = OpenCalls.get(system);

    CompletionStage<Peer> peer =
        CompletableFuture.supplyAsync(
            () -> PeerStart.run(system),
            system.dispatchers().lookup(DispatcherSelector.blocking()));
    this.lock = peer.thenApply(it -> it.locks().ownLocks().lock(lockName(settings.leaseName())));
    // Open the session now, because the first session creates the Raft group for locks.
    // When the split brain resolver needs the lease, it is too late to create that group.
    peer.thenCompose(it -> it.lifecycle().ready().thenCompose(ready -> it.locks().ownSession()));
  }

  /**
   * Returns a valid name for a lock. Appends a hash if characters were replaced or cut off, so that
   * different leases get different locks.
   */
  static String lockName(String leaseName) {
    String readable = leaseName.replaceAll("[^A-Za-z0-9._:/-]", "_");
    return readable.equals(leaseName) && readable.length() <= MAX_READABLE_NAME
        ? "lease/" + readable
        : "lease/%s-%016x"
            .formatted(
                readable.substring(0, Math.min(readable.length(), MAX_READABLE_NAME)),
                StableHash.of(leaseName));
  }

  @Override
  public LeaseSettings getSettings() {
    return settings;
  }

  @Override
  public synchronized CompletionStage<Boolean> acquire() {
    return acquireOrKeep(Optional.empty());
  }

  @Override
  public synchronized CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> callback) {
    return acquireOrKeep(Optional.of(() -> callback.accept(Optional.empty())));
  }

  private CompletionStage<Boolean> acquireOrKeep(Optional<Runnable> callback) {
    if (request.isDone() && !checkLease()) {
      onLost = new AtomicReference<>(callback.orElse(() -> {}));
      request = newRequest(onLost);
    } else {
      callback.ifPresent(onLost::set);
    }
    return request.thenApplyAsync(
        granted -> granted.filter(Lease::isHeld).isPresent(), Callbacks.LEASES);
  }

  private CompletableFuture<Optional<Lease>> newRequest(AtomicReference<Runnable> callback) {
    OpenCalls.Call<Optional<Lease>> answer = openCall();
    lock.thenCompose(it -> it.tryAcquire(Duration.ZERO))
        .whenComplete((granted, failure) -> {
          if (failure != null) {
            answer.completeExceptionally(failure);
          } else if (answer.complete(granted)) {
            granted.ifPresent(lease -> lease.onLost(() -> callback.get().run()));
          } else {
            granted.ifPresent(Lease::close); // the grant came too late
          }
        });
    return answer;
  }

  @Override
  public synchronized CompletionStage<Boolean> release() {
    request.complete(Optional.empty()); // ends a request that is under way
    OpenCalls.Call<Boolean> answer = openCall();
    granted()
        .map(Lease::release)
        .orElse(CompletableFuture.completedStage(null))
        .thenApply(done -> true)
        .whenComplete(answer::settle);
    return answer.whenCompleteAsync((done, failure) -> {}, Callbacks.LEASES);
  }

  @Override
  public boolean checkLease() {
    return granted().filter(Lease::isHeld).isPresent();
  }

  private synchronized Optional<Lease> granted() {
    return request.isDone() && !request.isCompletedExceptionally()
        ? request.join()
        : Optional.empty();
  }

  private <T> OpenCalls.Call<T> openCall() {
    return calls.open(
        settings.timeoutSettings().getOperationTimeout(),
        (why, uncertain) -> new LockException(LockException.Code.UNAVAILABLE, why));
  }
}
