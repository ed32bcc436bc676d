package dev.mesh.task.calls;

import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds tasks for one request of a program outside the mesh. One ledger serves the request.
 *
 * <p>If only one ledger can have the tasks, the claim waits there. Otherwise the search tries the
 * ledgers in turn, from a random one. If none has a task, the search watches all of them, and tries
 * them again when one reports a task. A watch is a claim for no tasks, so two ledgers never award
 * tasks to the same request. Thread-safe.
 */
final class ClaimSearch {
  /** A claim that was sent to a ledger. */
  private record Sent(int ledger, WorkerId worker, CompletableFuture<Answer> answer) {
    List<AwardedTask> tasks() {
      return ((Answer.Claimed) answer.join()).tasks();
    }
  }

  private final LedgerClient ledgers;
  private final Claim claim;
  private final Load load;
  private final String session;
  private final long endMillis;

  // Guarded by this object.
  private final List<Sent> sent = new ArrayList<>();
  private boolean abandoned;

  ClaimSearch(LedgerClient ledgers, Claim claim, Load load, String session) {
    this.ledgers = ledgers;
    this.claim = claim;
    this.load = load;
    this.session = session;
    this.endMillis = MeshClock.monotonicMillis() + claim.maxWait().toMillis();
  }

  /** Returns the claimed tasks; none if the wait is over or the search was abandoned. */
  CompletionStage<List<AwardedTask>> run() {
    if (ledgers.count() == 1 || claim.task().isPresent()) {
      Sent only = send(claim.task().map(ledgers::ledgerOf).orElse(0), claim.max(), claim.maxWait());
      return only.answer()
          .thenApply(answer -> {
            if (only.tasks().isEmpty() && ledgers.count() > 1) {
              ledgers.find(claim.task().orElseThrow()).thenAccept(this::announce);
            }
            return only.tasks();
          });
    }
    return tryFrom(ThreadLocalRandom.current().nextInt(ledgers.count()), ledgers.count());
  }

  /**
   * Tells all ledgers that a worker wants a task with several limits. A ledger grants the first
   * permits only to tasks that have a worker, and a claim by id reaches only one ledger.
   */
  private void announce(Answer.TaskView task) {
    TaskContent content = task.record().content();
    if (task.record().isOpen() && !content.readQueueing().firstLimits().isEmpty()) {
      WorkerCall.Wanted watch =
          new WorkerCall.Wanted(Set.of(content.readKind()), Set.of(), Optional.empty(), 0);
      ledgers.callAll(
          number -> new WorkerCall.Claim(number, workerOf(number), watch, 0, false, false));
    }
  }

  private WorkerId workerOf(long call) {
    return new WorkerId(new PeerId(claim.worker()), call, Optional.of(session));
  }

  private CompletionStage<List<AwardedTask>> tryFrom(int ledger, int untried) {
    if (isAbandoned()) {
      return CompletableFuture.completedStage(List.of());
    } else if (untried == 0) {
      return watch();
    }
    Sent attempt = send(ledger, claim.max(), Duration.ZERO);
    return attempt
        .answer()
        .thenCompose(answer ->
            attempt.tasks().isEmpty()
                ? tryFrom((ledger + 1) % ledgers.count(), untried - 1)
                : CompletableFuture.completedStage(attempt.tasks()));
  }

  private CompletionStage<List<AwardedTask>> watch() {
    Duration left = Duration.ofMillis(endMillis - MeshClock.monotonicMillis());
    if (left.isNegative() || left.isZero()) {
      return CompletableFuture.completedStage(List.of());
    }
    CompletableFuture<?>[] watches =
        ledgers.all().stream()
            .map(ledger -> send(ledger, 0, left).answer().thenApply(answer -> ledger))
            .toArray(CompletableFuture[]::new);
    return CompletableFuture.anyOf(watches)
        .whenComplete((ledger, failure) -> endWaits())
        .thenCompose(ledger -> tryFrom((Integer) ledger, ledgers.count()));
  }

  private synchronized Sent send(int ledger, int max, Duration wait) {
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(claim.kinds(), claim.capabilities(), claim.task(), max);
    long number = ledgers.nextNumber();
    WorkerId worker = workerOf(number);
    Duration limited = abandoned ? Duration.ZERO : wait;
    WorkerCall.Claim bare =
        new WorkerCall.Claim(
            number, worker, wanted, limited.toMillis(), claim.session().isEmpty(), false);
    boolean tellsLoad = !load.equals(Load.UNKNOWN) && Behaviour.LOAD_IN_BIDS.isAt(ledgers.level());
    Call call = tellsLoad ? new WorkerCall.Bid(bare, load) : bare;
    Sent next =
        new Sent(ledger, worker, ledgers.call(ledger, any -> call, limited).toCompletableFuture());
    sent.removeIf(it -> it.answer().isDone());
    sent.add(next);
    return next;
  }

  private synchronized boolean isAbandoned() {
    return abandoned;
  }

  /** Ends the search, because the program has gone. The search may still return tasks. */
  synchronized void abandon() {
    abandoned = true;
    endWaits();
  }

  private synchronized void endWaits() {
    sent.stream().filter(it -> !it.answer().isDone()).forEach(it -> withdraw(it, List.of()));
  }

  /** Gives back the tasks that {@link #run} has returned, and that the program will never see. */
  synchronized CompletionStage<Answer> giveBack() {
    Sent last = sent.get(sent.size() - 1);
    return withdraw(last, last.tasks().stream().map(AwardedTask::id).toList());
  }

  private CompletionStage<Answer> withdraw(Sent earlier, List<String> tasks) {
    return ledgers.call(
        earlier.ledger(),
        number -> new WorkerCall.Withdraw(number, earlier.worker(), tasks),
        Duration.ZERO);
  }
}
