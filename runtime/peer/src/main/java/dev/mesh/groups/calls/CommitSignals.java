package dev.mesh.groups.calls;

import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.GroupId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Wakes up readers when a group may have committed something, so that they need not poll. A Pekko
 * extension; thread-safe.
 */
public final class CommitSignals implements Extension {
  private static final ExtensionId<CommitSignals> ID = Extensions.typed(CommitSignals::new);

  /**
   * A peer without a replica of a group is not told of commits, so its readers poll at this
   * interval.
   */
  private static final long POLL_MILLIS = 200;

  /**
   * The longest time that a reader waits for a commit if this peer has a replica of the group.
   * Without this limit, readers that have given up would stay in memory.
   */
  private static final long MAX_WAIT_MILLIS = 10_000;

  private final OpenCalls calls;
  private final Executor readers;
  private final Set<GroupId> replicas = ConcurrentHashMap.newKeySet();
  private final Map<GroupId, CompletableFuture<Void>> signals = new ConcurrentHashMap<>();

  private CommitSignals(ActorSystem<?> system) {
    this.calls = OpenCalls.get(system);
    this.readers = system.executionContext();
  }

  public static CommitSignals get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /**
   * Returns a stage that completes after the group's next commit, or earlier. Get the stage before
   * you read the group's state, or you may miss a commit. The stage fails with {@link
   * ReplicatedLogException} when this peer ends.
   */
  public CompletionStage<Void> next(GroupId group) {
    return signals.compute(
        group, (id, known) -> known == null || known.isDone() ? open(id) : known);
  }

  private CompletableFuture<Void> open(GroupId group) {
    long waitMillis = replicas.contains(group) ? MAX_WAIT_MILLIS : POLL_MILLIS;
    return calls
        .<Void>open((why, uncertain) ->
            new ReplicatedLogException(ReplicatedLogException.Reason.UNAVAILABLE, why))
        .completeOnTimeout(null, waitMillis, TimeUnit.MILLISECONDS);
  }

  /** Reports that this peer's replica of a group has applied entries or changed its role. */
  public void onReplicaChanged(GroupId group) {
    replicas.add(group);
    signal(group);
  }

  public void onReplicaGone(GroupId group) {
    replicas.remove(group);
    signal(group);
  }

  private void signal(GroupId group) {
    CompletableFuture<Void> signal = signals.remove(group);
    if (signal != null) {
      readers.execute(() -> signal.complete(null));
    }
  }
}
