package dev.mesh.peer;

import dev.mesh.peer.join.JoinException;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.task.Tasks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/**
 * The milestones of a peer in one actor system: it serves, it leaves, it fails, or it needs another
 * actor system. Thread-safe. The futures of this class may never complete. External callers
 * therefore get them through {@link dev.mesh.persistence.OpenCalls}, which fails open calls when
 * the actor system ends.
 */
public final class PeerLifecycle {
  private final CompletableFuture<Tasks> ready = new CompletableFuture<>();
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private final CompletableFuture<String> systemObsolete = new CompletableFuture<>();
  private final CompletableFuture<Throwable> failed = new CompletableFuture<>();
  private volatile Optional<OperatorServices> operatorServices = Optional.empty();

  /**
   * Completes when the peer is a member of its mesh and serves tasks; fails if the peer can never
   * become ready.
   */
  public CompletableFuture<Tasks> ready() {
    return ready;
  }

  /** Returns the tasks of the mesh; empty until the peer is ready. */
  public Optional<Tasks> tasks() {
    return ready.isCompletedExceptionally()
        ? Optional.empty()
        : Optional.ofNullable(ready.getNow(null));
  }

  /** Completes when the peer has left the mesh and other peers hold its replicas. */
  public CompletableFuture<Void> left() {
    return left;
  }

  /** Completes, with the reason, when this actor system can never be a cluster member again. */
  public CompletableFuture<String> systemObsolete() {
    return systemObsolete;
  }

  /**
   * Completes, with the cause, when the process must be restarted, for example after a storage
   * failure.
   */
  public CompletableFuture<Throwable> failed() {
    return failed;
  }

  void fail(Throwable cause) {
    failed.complete(cause);
    ready.completeExceptionally(cause);
  }

  /** Fails a peer that cannot join. Logs the reason, because an application may not ask for it. */
  void refuse(String why) {
    JoinException refusal = new JoinException(why);
    LoggerFactory.getLogger(PeerLifecycle.class).error("{}", refusal.getMessage());
    fail(refusal);
  }

  /** Asks for a new actor system. Logs the reason, because an application may not ask for it. */
  public void markSystemObsolete(String why) {
    if (systemObsolete.complete(why)) {
      LoggerFactory.getLogger(PeerLifecycle.class)
          .warn(
              "This peer needs a new actor system: {}. `mesh up` starts one by itself, whereas an application must act on Mesh.mustBeReplaced()",
              why);
    }
  }

  /** Returns the services for operators; empty until this peer belongs to a mesh. */
  public Optional<OperatorServices> operatorServices() {
    return operatorServices;
  }

  void offer(OperatorServices services) {
    operatorServices = Optional.of(services);
  }
}
