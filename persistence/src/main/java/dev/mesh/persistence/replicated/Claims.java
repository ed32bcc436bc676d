package dev.mesh.persistence.replicated;

import dev.mesh.persistence.Extensions;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * The claims of this actor system's persistent actors, shared by journal and snapshot store. A
 * claim is the right to write with a persistence id; a newer claim fences all earlier writers. A
 * Pekko extension. Thread-safe.
 *
 * <p>When this cache is full, the least recently used claim is dropped. The next write of that
 * actor then claims its persistence id again; the check of sequence numbers still keeps stored
 * events from being overwritten. Two actors of one system with the same persistence id share a
 * claim. Their appends differ only in the writer id.
 */
final class Claims implements Extension {
  private static final int CAPACITY = 200_000;

  /**
   * The claim of a persistence id.
   *
   * @param epoch the fencing token that each change of the persistence id's data must carry
   * @param index the log index of this actor system's last change; later reads must use a replica
   *     that has applied this index
   */
  record Claim(long epoch, long index) {
    private Claim newest(Claim other) {
      return new Claim(Math.max(epoch, other.epoch), Math.max(index, other.index));
    }
  }

  private static final AbstractExtensionId<Claims> ID =
      Extensions.classic(system -> new Claims(system.dispatcher()));

  private final Map<String, Claim> claims = new LinkedHashMap<>(16, 0.75f, true);

  /** The last claim that is under way, by persistence id. */
  private final Map<String, CompletionStage<?>> underWay = new HashMap<>();

  private final Executor executor;

  private Claims(Executor executor) {
    this.executor = executor;
  }

  static Claims get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  synchronized Optional<Claim> find(String persistenceId) {
    return Optional.ofNullable(claims.get(persistenceId));
  }

  /**
   * Makes a claim after this actor system's earlier claims of the same persistence id have ended.
   * Of two concurrent claims, the group would refuse one.
   */
  synchronized <T> CompletionStage<T> inTurn(
      String persistenceId, Supplier<CompletionStage<T>> claim) {
    CompletionStage<T> made =
        underWay
            .getOrDefault(persistenceId, CompletableFuture.completedStage(null))
            .handle((answer, failure) -> persistenceId)
            .thenComposeAsync(ended -> claim.get(), executor);
    underWay.put(persistenceId, made);
    return made.whenComplete((answer, failure) -> endTurn(persistenceId, made));
  }

  private synchronized void endTurn(String persistenceId, CompletionStage<?> claim) {
    underWay.remove(persistenceId, claim);
  }

  synchronized void drop(String persistenceId) {
    claims.remove(persistenceId);
  }

  /** Records a new claim, or a later index of the same claim. */
  synchronized void update(String persistenceId, Claim claim) {
    claims.merge(persistenceId, claim, Claim::newest);
    if (claims.size() > CAPACITY) {
      claims.remove(claims.keySet().iterator().next());
    }
  }
}
