package dev.mesh.groups.calls;

import static dev.mesh.persistence.ReplicatedLogException.Reason.OVERLOADED;

import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.PeerId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The calls of a {@link GroupRouter} that wait for an answer, oldest first. Their number and bytes
 * are bounded by {@link CallSettings}. Not thread-safe.
 */
final class PendingCalls {

  /** A waiting call, and the replica that was asked last. */
  static final class Pending {
    private final LocalCall call;
    private PeerId asked; // null while no replica is asked
    private long askedAtNanos;
    private boolean isRepeated;

    private Pending(LocalCall call) {
      this.call = call;
    }

    LocalCall call() {
      return call;
    }

    /**
     * Notes that the replica of {@code peer} is asked now.
     *
     * @return false if the call has ended, so that it must not be sent
     */
    boolean beginAttempt(PeerId peer, long nowNanos) {
      asked = peer;
      askedAtNanos = nowNanos;
      return call.beginAttempt();
    }

    boolean isAsked() {
      return asked != null;
    }

    boolean isAskedOf(PeerId peer) {
      return peer.equals(asked);
    }

    /** Returns whether an earlier attempt of this call has failed. */
    boolean isRepeated() {
      return isRepeated;
    }

    /** Returns whether the replica has not answered for {@code timeoutNanos}. */
    boolean isOverdue(long nowNanos, long timeoutNanos) {
      return isAsked() && nowNanos - askedAtNanos >= timeoutNanos;
    }

    /** Stops waiting for the latest attempt, so that another replica can be asked. */
    void endAttempt() {
      asked = null;
      isRepeated = true;
      call.attemptRefused();
    }
  }

  private final CallSettings settings;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private long lastId;
  private long bytes;

  PendingCalls(CallSettings settings) {
    this.settings = settings;
  }

  boolean isEmpty() {
    return pending.isEmpty();
  }

  /**
   * Adds a call; fails the call if there is no room.
   *
   * @return the id that the call got
   */
  Optional<Long> add(LocalCall call) {
    int size = call.bytes.length();
    if (pending.size() >= settings.maxPending() || bytes + size > settings.maxPendingBytes()) {
      call.fail(
          OVERLOADED,
          "%d calls with %d bytes wait for the Raft group already; try again later"
              .formatted(pending.size(), bytes));
      return Optional.empty();
    }
    bytes += size;
    pending.put(++lastId, new Pending(call));
    return Optional.of(lastId);
  }

  Optional<Pending> get(long id) {
    return Optional.ofNullable(pending.get(id));
  }

  /** Returns the ids of the calls that match. */
  List<Long> idsWhere(Predicate<Pending> wanted) {
    return pending.entrySet().stream()
        .filter(entry -> wanted.test(entry.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  void answer(GroupCall.Answer answer) {
    remove(answer.id())
        .ifPresent(done -> done.call.complete(new Applied(answer.index(), answer.bytes())));
  }

  /** Fails a call that a replica has refused because the replica is overloaded. */
  void refuse(long id, String why) {
    remove(id)
        .ifPresent(refused -> {
          refused.call.attemptRefused();
          refused.call.fail(OVERLOADED, why);
        });
  }

  /** Fails a call that has no attempt under way. */
  void fail(long id, ReplicatedLogException.Reason reason, String why) {
    remove(id).ifPresent(it -> it.call.fail(reason, why));
  }

  /** Removes the calls that have ended without an answer, for example by a time-out. */
  void removeEnded() {
    idsWhere(waiting -> waiting.call.isDone()).forEach(this::remove);
  }

  private Optional<Pending> remove(long id) {
    Optional<Pending> removed = Optional.ofNullable(pending.remove(id));
    removed.ifPresent(done -> bytes -= done.call.bytes.length());
    return removed;
  }
}
