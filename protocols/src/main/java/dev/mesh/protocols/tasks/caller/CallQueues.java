package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The calls from this peer to all ledgers of the mesh, bounded in number and in bytes. {@link
 * LedgerCalls} says when a call is sent and repeated, and {@link PredecessorChecks} says when a
 * task may wait for a task of another ledger. A pure state machine, not thread-safe. Times are
 * milliseconds of a monotonic clock.
 */
public final class CallQueues {
  /** The maximum number of calls that are not sent yet. */
  private static final int MAX_QUEUED = 100_000;

  private final List<LedgerCalls> ledgers;
  private final long maxBytes;
  private final Consumer<Answer> finished;
  private final PredecessorChecks checks;

  /**
   * @param maxBytes the maximum size of the calls that no ledger has accepted yet. Calls that an
   *     open task may need in order to end have half as much room again
   * @param numbers returns unused call numbers
   * @param finished takes the final answer of each call
   */
  public CallQueues(int count, long maxBytes, LongSupplier numbers, Consumer<Answer> finished) {
    this.ledgers = Stream.generate(LedgerCalls::new).limit(count).toList();
    this.maxBytes = maxBytes;
    this.finished = finished;
    this.checks = new PredecessorChecks(ledgers, numbers, finished);
  }

  /** Adds a call. If there is no room, drops the call and returns the reason. */
  public Optional<String> add(int ledger, Call call) {
    long queued = checks.held();
    long bytes = checks.heldBytes() + LedgerCalls.bytesOf(call);
    for (LedgerCalls calls : ledgers) {
      queued += calls.queued();
      bytes += calls.bytes();
    }
    if (queued >= MAX_QUEUED) {
      return Optional.of(
          "%s calls of this peer wait already; submit many tasks with enqueueAll"
              .formatted(queued));
    } else if (bytes > (LedgerCalls.isUrgent(call) ? maxBytes + maxBytes / 2 : maxBytes)) {
      return Optional.of(
          "the calls that wait at this peer would take %s bytes, more than its limit of %s; submit many tasks with enqueueAll, or give the peer more heap"
              .formatted(bytes, maxBytes));
    } else if (ledgers.size() > 1 && call instanceof Call.Submit submit) {
      checks.add(ledger, submit);
    } else {
      ledgers.get(ledger).add(call);
    }
    return Optional.empty();
  }

  /** Sets the feature level of the mesh, which decides the form of some calls. */
  public void updateLevel(int level) {
    ledgers.forEach(calls -> calls.updateLevel(level));
  }

  /** Returns the calls to send to the leader of a ledger now. */
  public List<Call> take(int ledger, long now) {
    return ledgers.get(ledger).take(now);
  }

  /** Processes an answer of a ledger. */
  public void answered(int ledger, Answer received, long now) {
    Answer answer = ledgers.get(ledger).forCaller(received);
    boolean isFinal = ledgers.get(ledger).answered(received, now);
    boolean isCheck = false;
    if (ledgers.size() > 1 && (isFinal || !(answer instanceof Answer.Refused))) {
      isCheck = checks.settle(answer);
    }
    if (isFinal && !isCheck) {
      finished.accept(answer);
    }
  }

  /** See {@link LedgerCalls#waitUntil}. */
  public void waitUntil(int ledger, long number, long time) {
    ledgers.get(ledger).waitUntil(number, time);
  }

  /** Drops a call whose caller has given up. */
  public void giveUp(int ledger, long number) {
    ledgers.get(ledger).giveUp(number);
    checks.giveUp(number);
  }

  /** Repeats the open calls of a ledger to its new leader. */
  public void leaderChanged(int ledger, long now) {
    ledgers.get(ledger).leaderChanged(now);
  }

  /** Repeats the calls that a leader has not answered in time. */
  public void tick(long now) {
    ledgers.forEach(calls -> calls.tick(now));
  }

  /** Returns whether no call is open, so that {@link #tick} has nothing to do. */
  public boolean isIdle() {
    return ledgers.stream().allMatch(LedgerCalls::isIdle);
  }
}
