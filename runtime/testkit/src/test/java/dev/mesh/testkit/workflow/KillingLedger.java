package dev.mesh.testkit.workflow;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/** A ledger whose worker can be killed: no report of its present runs arrives any more. */
class KillingLedger extends KitLedger {
  private final Set<Long> deadTokens = new HashSet<>();

  KillingLedger() {
    super(1_000_000_000_000L, Duration.ofDays(365).toMillis());
  }

  void killWorker() {
    state().heldTasks().forEach(it -> deadTokens.add(it.award().orElseThrow().token()));
    desk().sessionsEnded(Set.of(KitWorker.SESSION));
    commit();
    skipTo(nowMillis() + Duration.ofMinutes(1).toMillis()); // a lost task is not offered at once
  }

  @Override
  Answer answer(Call call) {
    return call instanceof WorkerCall.Finish it && deadTokens.contains(it.result().token())
        ? new Answer.Refused(call.number(), Answer.Reason.CONFLICT, "the worker was killed")
        : super.answer(call);
  }
}
