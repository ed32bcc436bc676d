package dev.mesh.persistence;

import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * The {@link ReplicatedLog} of an actor system. The runtime registers it after the Raft logs of
 * this peer's groups have been recovered. Before that, every call fails at once with {@code
 * UNAVAILABLE}. Calls do not wait for the registration, because a persistent actor that waits
 * during its recovery delays the recovery of other actors. A Pekko extension; thread-safe.
 */
public final class ReplicatedLogExtension implements Extension {
  private static final AbstractExtensionId<ReplicatedLogExtension> ID =
      Extensions.classic(system -> new ReplicatedLogExtension());

  private final CompletableFuture<Void> available = new CompletableFuture<>();
  private volatile ReplicatedLog log = new NotYet();
  private volatile InstantSource clock = InstantSource.system();

  private ReplicatedLogExtension() {}

  public static ReplicatedLogExtension get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Registers a log, which replaces any log that was registered before. */
  public void register(ReplicatedLog registered) {
    log = registered;
    available.complete(null);
  }

  /** Returns a stage that completes when the first log is registered. */
  public CompletionStage<Void> available() {
    return available.minimalCompletionStage();
  }

  /** Returns whether a log has been registered. */
  public boolean isAvailable() {
    return available.isDone();
  }

  /** Returns the current log. Do not cache the result, because the log may be replaced. */
  public ReplicatedLog log() {
    return log;
  }

  /** Returns the clock for the timestamps of events and durable states. */
  public InstantSource clock() {
    return clock;
  }

  /** Replaces the machine's own clock. The runtime passes the clock of the mesh. */
  public void useClock(InstantSource meshTime) {
    clock = meshTime;
  }

  private static final class NotYet implements ReplicatedLog {
    @Override
    public CompletionStage<Applied> propose(GroupId group, Bytes command) {
      return notYet();
    }

    @Override
    public CompletionStage<Long> readIndex(GroupId group) {
      return notYet();
    }

    @Override
    public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
      return notYet();
    }

    private static <T> CompletionStage<T> notYet() {
      return CompletableFuture.failedStage(
          new ReplicatedLogException(
              Reason.UNAVAILABLE,
              "this peer's Raft groups have not recovered yet; try again later"));
    }
  }
}
