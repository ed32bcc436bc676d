package dev.mesh.decision.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.decision.DecisionException;
import dev.mesh.pbft.PbftGroup;
import dev.mesh.pbft.PbftService;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.ByzantineDecisionTable;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionChanges;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.protocols.decision.DecisionExpiry;
import dev.mesh.protocols.decision.DecisionRefusal;
import dev.mesh.protocols.decision.Motion;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Keeps decisions in a pBFT group. Every replica reports overdue decisions and delivers approved
 * ones, because no single replica is trusted to do so.
 */
final class PbftProtocol implements VotingProtocol {
  private static final String GROUP = "mesh/pbft-decisions";
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private final PbftService service;
  private final PeerId self;
  private final PbftDecisionMachine machine;
  private final PbftGroup group;
  private final Delivery delivery;
  private final OpenCalls calls;
  private final MeshClock clock;
  private final DecisionExpiry expiry = new DecisionExpiry();

  /**
   * The ids of the decisions that this replica is currently looking up in the group, or reporting
   * as overdue or delivered.
   */
  private final Set<String> reporting = ConcurrentHashMap.newKeySet();

  PbftProtocol(ActorSystem<?> system, PbftService service, PeerId self, Delivery delivery) {
    this.self = self;
    this.service = service;
    this.machine = new PbftDecisionMachine(service.replicaSet(GROUP));
    this.group = service.join(GROUP, machine);
    this.delivery = delivery;
    this.calls = OpenCalls.get(system);
    this.clock = MeshClock.get(system);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            INTERVAL, INTERVAL, this::finishDecisions, system.executionContext());
  }

  List<PeerId> replicas() {
    return group.replicas().replicas();
  }

  private void finishDecisions() {
    if (!group.isReplica()) {
      return; // a former replica keeps an outdated copy
    }
    // The clock need not have settled, because f + 1 replicas must agree on an expiry.
    machine
        .read(it -> it.overdue(expiry, clock.millis(), MeshClock.monotonicMillis()))
        .forEach(this::report);
    for (Decision approved : machine.read(it -> it.table().undelivered())) {
      if (isAwaited(approved.id()) && reporting.add(approved.id())) {
        // Asks the group first: after a restart, this replica may not know of an old delivery.
        find(approved.id())
            .whenComplete((answer, failure) -> reporting.remove(approved.id()))
            .thenAccept(this::deliver);
      }
    }
  }

  private void deliver(DecisionAnswer answer) {
    if (answer instanceof DecisionAnswer.Found found && found.decision().needsDelivery()) {
      Motion motion = found.decision().motion();
      delivery.deliver(motion, note -> report(ByzantineDecisionTable.delivered(motion.id(), note)));
    }
  }

  private boolean isAwaited(String id) {
    return machine.read(it -> it.awaits(group.self(), id));
  }

  private void report(DecisionCommand command) {
    if (isAwaited(command.id()) && reporting.add(command.id())) {
      order(command.toBytes()).whenComplete((answer, failure) -> reporting.remove(command.id()));
    }
  }

  private CompletionStage<DecisionAnswer> order(Bytes command) {
    return group.propose(command).thenApply(DecisionAnswer::fromBytes);
  }

  @Override
  public CompletionStage<DecisionAnswer> propose(Motion motion) {
    for (String voter : motion.voters()) {
      if (!service.participants().contains(new PeerId(voter))) {
        throw DecisionException.invalid(
            "the voter '%s' is not in the trust list; choose among %s"
                .formatted(voter, service.participants()));
      }
    }
    Motion admissible = machine.read(it -> it.afterDropped(group.self(), motion));
    return order(new DecisionCommand.Propose(admissible).toBytes());
  }

  @Override
  public CompletionStage<DecisionAnswer> vote(String id, String voter, boolean approves) {
    String listedName = voter.equals(self.value()) ? group.self().value() : voter;
    return order(new DecisionCommand.Vote(id, listedName, approves, clock.millis()).toBytes())
        .thenCompose(answer -> withTrueReason(id, answer));
  }

  /** Asks why a decision has expired, because replicas blame its deadline in any case. */
  private CompletionStage<DecisionAnswer> withTrueReason(String id, DecisionAnswer answer) {
    if (!(answer instanceof DecisionAnswer.Refused refused
        && refused.code() == DecisionRefusal.DEADLINE_PASSED)) {
      return CompletableFuture.completedStage(answer);
    }
    return find(id)
        .thenApply(latest -> {
          if (!(latest instanceof DecisionAnswer.Found found)) {
            return latest;
          } else if (found.decision().wasEndedByReplicaChange()) {
            throw new DecisionException(
                DecisionException.Code.CONFLICT,
                "decision '%s' has expired: %s"
                    .formatted(id, ByzantineDecisionTable.ENDED_BY_CHANGE),
                true);
          }
          return answer;
        });
  }

  @Override
  public CompletionStage<DecisionAnswer> find(String id) {
    return group.read(PbftDecisionMachine.find(id)).thenApply(DecisionAnswer::fromBytes);
  }

  @Override
  public CompletionStage<DecisionAnswer> awaitOutcome(String id, BooleanSupplier isOver) {
    return poll(() -> findNearby(id), answer -> !VotingProtocol.isOpen(answer), isOver);
  }

  private CompletionStage<DecisionAnswer> findNearby(String id) {
    DecisionAnswer local = machine.read(it -> it.table().find(id));
    return group.isReplica() && local instanceof DecisionAnswer.Found
        ? CompletableFuture.completedStage(local)
        : find(id);
  }

  /**
   * Waits for changes of this peer's copy. A peer that is only a client has no copy, and sees no
   * changes.
   */
  @Override
  public CompletionStage<DecisionChanges> awaitChanges(long revision, BooleanSupplier isOver) {
    return poll(
        () ->
            CompletableFuture.completedStage(machine.read(it -> it.table().changesAfter(revision))),
        page -> !page.decisions().isEmpty(),
        isOver);
  }

  private <T> CompletionStage<T> poll(
      Supplier<CompletionStage<T>> read, Predicate<T> isWanted, BooleanSupplier isOver) {
    OpenCalls.Call<T> result = calls.open(DecisionService::unanswered);
    pollInto(result, read, isWanted, isOver);
    return result;
  }

  private <T> void pollInto(
      OpenCalls.Call<T> result,
      Supplier<CompletionStage<T>> read,
      Predicate<T> isWanted,
      BooleanSupplier isOver) {
    read.get()
        .whenComplete((value, failure) -> {
          if (failure == null && isWanted.test(value)) {
            result.complete(value);
          } else if (isOver.getAsBoolean()) {
            result.cancel(false);
          } else {
            calls.runAfter(INTERVAL, () -> pollInto(result, read, isWanted, isOver));
          }
        });
  }

  List<Decision> localCopies() {
    return group.isReplica() ? machine.read(it -> it.table().all()) : List.of();
  }
}
