package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.Optional;

/** Checks that each request to start an id again counts once, and replaces only an ended task. */
record ReusedIdChecks(World world, SimulatedLedger ledger) {

  void follow(Change.StartAgain change, Verdict verdict) {
    assertTrue(ledger.isAtLevel5(), "release 0.6 cannot read this change");
    String id = change.id();
    long digest = change.content().digest();
    Optional<ModelTask> old = world.model.find(id);
    boolean isOpen = old.filter(ModelTask::isOpen).isPresent();
    Optional<Long> known =
        old.filter(it -> !ledger.checks.retentions.mayBeGone(it))
            .map(it -> it.requests.get(change.requestId()));
    if (known.isPresent()) {
      world.coverage.addIf(!isOpen, Situation.AGAIN_REPEATED_AFTER_END);
      assertEquals(known.get() == digest ? Verdict.REPEATED : Verdict.CONFLICT, verdict, id);
      return;
    } else if (world.model.requests.contains(change.requestId())
        && (verdict == Verdict.REPEATED || verdict == Verdict.CONFLICT)) {
      return; // the ledger remembers more than it must
    }
    assertFalse(
        old.filter(ledger.checks.retentions::owesId)
            .filter(it -> it.requests.containsKey(change.requestId()))
            .isPresent(),
        () -> "a request for " + id + " is forgotten before its named retention");
    if (isOpen) {
      assertEquals(
          old.get().content.digest() == digest ? Verdict.EXISTS : Verdict.CONFLICT, verdict, id);
    } else if (verdict == Verdict.STALE) {
      assertTrue(
          needsOperator(id, change.content()) || mayBeEnding(id), () -> old + " keeps its id");
    } else {
      assertEquals(Verdict.DONE, verdict, id);
      assertFalse(old.filter(world.keys::isBlockedBy).isPresent(), () -> old + " blocks its key");
      world.coverage.addIf(
          old.filter(ModelTask::isFailed).isPresent(), Situation.AGAIN_AFTER_FAILURE);
      ledger.checks.signals.start(id, change.content(), old, List.of());
    }
    if (verdict == Verdict.DONE || verdict == Verdict.EXISTS) {
      world.model.requests.add(change.requestId());
      world.model.find(id).orElseThrow().requests.put(change.requestId(), digest);
    }
  }

  void checkAnswer(Call.Submit call, Answer answer) {
    String id = call.id();
    boolean hasCounted = world.model.requests.contains(call.again().orElseThrow());
    if (!(answer instanceof Answer.Refused refusal)) {
      assertTrue(
          hasCounted || answer instanceof Answer.Sealed,
          () -> "a confirmed request has not reached " + id);
    } else if (refusal.reason() == Answer.Reason.ENDING) {
      assertTrue(mayBeEnding(id), refusal::message);
    } else if (refusal.reason() == Answer.Reason.CONFLICT) {
      boolean wasOpen =
          world
              .model
              .find(id)
              .filter(it -> it.isOpen() || it.endedAt == ledger.checks.stamp.steady())
              .isPresent();
      assertTrue(hasCounted || wasOpen || needsOperator(id, call.content()), refusal::message);
    }
  }

  private boolean needsOperator(String id, TaskContent next) {
    return world
            .model
            .find(id)
            .filter(it -> !it.kind.equals(next.readKind()) || world.keys.isBlockedBy(it))
            .isPresent()
        || world.model.find(id + ":cleanup").filter(ModelTask::isFailed).isPresent();
  }

  /** Returns whether the end of a task may have left work for later entries. */
  private boolean mayBeEnding(String id) {
    return world.model.withId(id).stream().anyMatch(it -> it.isStopped() || !it.children.isEmpty())
        || world.model.all.stream().anyMatch(it -> it.spec.after().tasks().contains(id));
  }
}
