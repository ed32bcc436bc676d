package dev.mesh.protocols.tasks.caller;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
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
 *       exists already may be submitted again after its predecessor was forgotten. Such a
 *       submission is answered like a question, because its ledger might forget the task, too, and
 *       then accept it.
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
  private final Consumer<Answer> finished;

  // By call number.
  private final Map<Long, Held> held = new HashMap<>();
  private final Map<Long, Unanswered> unanswered = new HashMap<>();
  private final Map<Long, Held> questions = new HashMap<>();

  /** The call number of the latest unanswered submission of each id. */
  private final Map<String, Long> submitting = new HashMap<>();

  private long heldBytes;

  PredecessorChecks(List<LedgerCalls> ledgers, LongSupplier numbers, Consumer<Answer> finished) {
    this.ledgers = ledgers;
    this.numbers = numbers;
    this.finished = finished;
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
   * Records the answer to a call.
   *
   * @return whether the call was a question of this class, for which no caller waits
   */
  boolean settle(Answer answer) {
    boolean exists = !(answer instanceof Answer.Refused it) || it.reason() == Reason.GONE;
    Held asker = questions.remove(answer.call());
    if (asker == null) {
      settleSubmission(answer.call(), exists);
      return false;
    }
    String id = asker.awaited.remove(answer.call());
    if (id.equals(asker.call.id())) {
      answerInPlaceOfLedger(asker, answer, exists);
    } else if (!exists && asker.unknown.isEmpty()) {
      asker.unknown = Optional.of(id);
      ask(asker, asker.call.id());
    } else {
      proceed(asker);
    }
    return true;
  }

  private void settleSubmission(long number, boolean exists) {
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
  }

  /** Ends a submission with an unknown predecessor, by what its ledger has said of its own id. */
  private void answerInPlaceOfLedger(Held task, Answer ofItself, boolean exists) {
    Call.Submit call = task.call;
    giveUp(call.number());
    if (!exists) {
      String message =
          "task '%1$s' cannot wait for task '%2$s', which was not submitted before it; submit '%2$s' first"
              .formatted(call.id(), task.unknown.orElseThrow());
      finished.accept(new Answer.Refused(call.number(), Reason.NO_PREDECESSOR, message));
    } else if (!(ofItself instanceof Answer.Found found)) {
      finished.accept(
          new Answer.Refused(call.number(), Reason.GONE, ((Answer.Refused) ofItself).message()));
    } else if (!found.task().record().content().mayBeRepeatedBy(call.content())) {
      finished.accept(call.conflict());
    } else if (call.untilEnd() && found.task().record().isOpen()) {
      ledgers
          .get(task.ledger)
          .add(new Call.Get(call.number(), call.id(), Call.Get.UNTIL_END, false));
    } else {
      finished.accept(new Answer.Found(call.number(), found.task(), true));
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
      task.awaited.forEach((call, id) -> {
        if (questions.remove(call) != null) {
          ledgers.get(ledgerOf(id)).giveUp(call);
        }
      });
      task.awaited.clear();
    }
    settleSubmission(number, false);
  }

  private int ledgerOf(String id) {
    return LedgerId.numberOf(id, ledgers.size());
  }
}
