package dev.mesh.protocols.tasks;

import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Holds a submission back until its predecessors in other ledgers are known to exist. A ledger
 * checks only the predecessors that it keeps itself.
 *
 * <ol>
 *   <li>If this peer is still submitting a predecessor, the task waits for the answer. So an
 *       application need not wait for one submission before it makes the next.
 *   <li>Otherwise, or if that submission has failed, the predecessor's ledger is asked.
 *   <li>If a predecessor is unknown, the task is refused. There is one exception: a task that
 *       exists already may be submitted again after its predecessor was forgotten.
 * </ol>
 */
final class PredecessorChecks {
  /** A submission that is held back. */
  private static final class Held {
    final int ledger;
    final Call.Submit call;

    /** The answers that the submission waits for, by call number. */
    final Map<Long, String> awaited = new HashMap<>();

    /** A predecessor that its ledger does not know. */
    Optional<String> unknown = Optional.empty();

    Held(int ledger, Call.Submit call) {
      this.ledger = ledger;
      this.call = call;
    }
  }

  /** A submission without an answer, and the later submissions that wait for that answer. */
  private record Unanswered(String id, List<Held> successors) {}

  private final List<LedgerCalls> ledgers;
  private final LongSupplier numbers;
  private final Consumer<Answer> refusals;

  // By call number.
  private final Map<Long, Held> held = new HashMap<>();
  private final Map<Long, Unanswered> unanswered = new HashMap<>();
  private final Map<Long, Held> questions = new HashMap<>();

  /** The call number of the latest unanswered submission of each id. */
  private final Map<String, Long> submitting = new HashMap<>();

  private long heldBytes;

  PredecessorChecks(List<LedgerCalls> ledgers, LongSupplier numbers, Consumer<Answer> refusals) {
    this.ledgers = ledgers;
    this.numbers = numbers;
    this.refusals = refusals;
  }

  int held() {
    return held.size();
  }

  long heldBytes() {
    return heldBytes;
  }

  /** Queues a submission for its ledger, now or when its predecessors have been checked. */
  void add(int ledger, Call.Submit call) {
    List<String> after = call.content().readSpec().after().tasks();
    if (after.isEmpty()) {
      ledgers.get(ledger).add(call);
    } else {
      Held task = new Held(ledger, call);
      held.put(call.number(), task);
      heldBytes += LedgerCalls.bytesOf(call);
      after.stream().distinct().forEach(id -> check(task, id));
      proceed(task);
    }
    unanswered.put(call.number(), new Unanswered(call.id(), new ArrayList<>(0)));
    submitting.put(call.id(), call.number());
  }

  private void check(Held task, String id) {
    Long earlier = submitting.get(id);
    boolean isElsewhere = ledgerOf(id) != task.ledger;
    if (earlier != null && (isElsewhere || held.containsKey(earlier))) {
      task.awaited.put(earlier, id);
      unanswered.get(earlier).successors().add(task);
    } else if (isElsewhere) {
      ask(task, id);
    }
  }

  private void ask(Held task, String id) {
    long number = numbers.getAsLong();
    task.awaited.put(number, id);
    questions.put(number, task);
    ledgers.get(ledgerOf(id)).add(new Call.Get(number, id, 0, false));
  }

  /**
   * Records the outcome of a call.
   *
   * @param exists whether the ledger has the task that the call is about
   * @return whether the call was a question of this class, for which no caller waits
   */
  boolean settle(long number, boolean exists) {
    Held asker = questions.remove(number);
    if (asker != null) {
      onAnswer(asker, asker.awaited.remove(number), exists);
      return true;
    }
    Unanswered submission = unanswered.remove(number);
    if (submission != null) {
      submitting.remove(submission.id(), number);
      for (Held task : submission.successors()) {
        if (task.awaited.remove(number) != null) {
          if (!exists && ledgerOf(submission.id()) != task.ledger) {
            ask(task, submission.id());
          }
          proceed(task);
        }
      }
    }
    return false;
  }

  private void onAnswer(Held task, String id, boolean exists) {
    boolean isItself = id.equals(task.call.id());
    if (isItself && !exists) {
      String message =
          "task '%1$s' cannot wait for task '%2$s', which was not submitted before it; submit '%2$s' first"
              .formatted(id, task.unknown.orElseThrow());
      giveUp(task.call.number());
      refusals.accept(new Answer.Refused(task.call.number(), Reason.NO_PREDECESSOR, message));
    } else if (!exists && task.unknown.isEmpty()) {
      task.unknown = Optional.of(id);
      ask(task, task.call.id());
    } else {
      proceed(task);
    }
  }

  private void proceed(Held task) {
    if (task.awaited.isEmpty()) {
      release(task);
      ledgers.get(task.ledger).add(task.call);
    }
  }

  private void release(Held task) {
    held.remove(task.call.number());
    heldBytes -= LedgerCalls.bytesOf(task.call);
  }

  /** Drops a submission, and the questions that were asked for it. */
  void giveUp(long number) {
    Held task = held.get(number);
    if (task != null) {
      release(task);
      task.awaited.forEach(
          (call, id) -> {
            if (questions.remove(call) != null) {
              ledgers.get(ledgerOf(id)).giveUp(call);
            }
          });
      task.awaited.clear();
    }
    settle(number, false);
  }

  private int ledgerOf(String id) {
    return LedgerId.numberOf(id, ledgers.size());
  }
}
