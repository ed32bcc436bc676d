package dev.mesh.client.worker;

import dev.mesh.client.ClientException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The one claim of the idle kinds that have the same number of slots. Thread-safe.
 *
 * <p>A claim has one maximum for all its kinds, so only kinds whose slots are all free can share
 * it. A kind that gets a task leaves, and its {@link Claims} go on. No kind is ever in two claims.
 *
 * <p>To cut a claim short would retire the session. So the shared claims end in rounds, and a kind
 * that wants to join lets its own claim end just before the round does.
 */
final class IdleKinds {
  /** So many kinds do not share a claim, because their own claims tell the mesh all their slots. */
  private static final int FEW = 8;

  /** Bounds the size of the claim. Further kinds keep their own. */
  private static final int MAX_KINDS = 1_000;

  /** The round after a try to join is short, because a kind may miss its moment. */
  private static final Duration SHORT_ROUND = Duration.ofSeconds(1);

  /** A kind joins at most so long before the end of a round, and has no claim until that end. */
  private static final long MARGIN_NANOS = Duration.ofMillis(100).toNanos();

  private final SharedParts shared;
  private final int slots;
  private final Claimer claimer;

  // Guarded by this object.
  private final Set<Claims> members = new LinkedHashSet<>();
  private List<Claims> inClaim = List.of();
  private boolean isRunning;
  private boolean hasJoiners;
  private long roundEndNanos;

  IdleKinds(SharedParts shared, int slots) {
    this.shared = shared;
    this.slots = slots;
    this.claimer = new Claimer(shared, slots, this::hasClosedKind);
  }

  /** Returns how long the own claim of an idle kind should wait. */
  synchronized Duration timeToJoin() {
    if (!takesKinds()) {
      return Claimer.WAIT;
    }
    return isRunning ? timeUntil(roundEndNanos - MARGIN_NANOS) : SHORT_ROUND;
  }

  /** Takes over an idle kind whose claim the mesh has just accepted, if now is the time. */
  synchronized boolean tryJoin(Claims kind) {
    if (!takesKinds() || kind.slots.isClosed()) {
      return false;
    }
    hasJoiners = true;
    if (isRunning && !timeToJoin().isZero()) {
      return false;
    } else if (!isRunning) {
      roundEndNanos = System.nanoTime();
      Claims.startThread(this::run);
      isRunning = true;
    }
    members.add(kind);
    return true;
  }

  private boolean takesKinds() {
    return members.size() < MAX_KINDS && shared.countWorkersWith(slots) > FEW;
  }

  private static Duration timeUntil(long nanos) {
    return Duration.ofMillis(Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos - System.nanoTime())));
  }

  /** Removes a closed kind, and waits for the end of its claim for at most {@code limit}. */
  synchronized void leave(Claims kind, Duration limit) throws InterruptedException {
    members.remove(kind);
    notifyAll();
    if (inClaim.contains(kind)) {
      claimer.cutShort();
      Slots.await(this, () -> !inClaim.contains(kind), limit);
    }
  }

  private synchronized boolean hasClosedKind() {
    return inClaim.stream().anyMatch(it -> it.slots.isClosed());
  }

  private void run() {
    for (List<Claims> kinds = nextKinds(); !kinds.isEmpty(); kinds = nextKinds()) {
      try {
        claim(kinds);
      } catch (RuntimeException e) {
        if (mayConcernOneKind(e)) {
          kinds.forEach(this::wake); // each gets its own answer
          continue;
        }
        pause(claimer.noteFailure(e));
      }
      for (Claims kind : kinds) {
        if (kind.isIdle()) {
          kind.adoptStrays();
        }
        if (!kind.isIdle()) {
          wake(kind);
        }
      }
    }
  }

  /** Returns the kinds of the next claim. If there are none, the thread ends. */
  private synchronized List<Claims> nextKinds() {
    members.removeIf(it -> it.slots.isClosed());
    inClaim = List.copyOf(members);
    isRunning = !inClaim.isEmpty();
    if (restOfRound().isZero()) {
      roundEndNanos = System.nanoTime() + (hasJoiners ? SHORT_ROUND : Claimer.WAIT).toNanos();
      hasJoiners = false;
    }
    notifyAll();
    return inClaim;
  }

  private synchronized Duration restOfRound() {
    return timeUntil(roundEndNanos);
  }

  private void claim(List<Claims> kinds) {
    Map<String, Claims> byName = new HashMap<>();
    kinds.forEach(kind -> kind.kinds().forEach(name -> byName.put(name, kind)));
    claimer.claim(
        byName.keySet(),
        Slots.Room.of(slots),
        restOfRound(),
        (tasks, session) -> {
          try {
            tasks.forEach(it -> byName.get(it.path("kind").asText()).start(it, session));
          } catch (RuntimeException e) {
            shared.sessions.retireThatOf(claimer, byName.keySet()); // the other tasks are strays
            throw e;
          }
        });
  }

  /**
   * Returns whether a failure is a refusal, such as that of a token's scope. A conflict is a lost
   * session.
   */
  private static boolean mayConcernOneKind(RuntimeException failure) {
    return failure instanceof ClientException it
        && it.outcomeKnown()
        && !it.isTemporary()
        && !it.code().equals(Optional.of("conflict"));
  }

  private synchronized void wake(Claims kind) {
    if (members.remove(kind)) {
      kind.wake();
    }
  }

  private synchronized void pause(long millis) {
    try {
      Slots.await(this, this::hasClosedKind, Duration.ofMillis(millis));
    } catch (InterruptedException e) {
      members.forEach(it -> it.slots.close()); // as for the thread of one kind
    }
  }
}
