package dev.mesh.decision.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionChanges;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.protocols.decision.DecisionExpiry;
import dev.mesh.protocols.decision.DecisionTable;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.statemachine.inmemory.NumberedMachine;
import dev.mesh.statemachine.inmemory.ServiceGroup;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Keeps decisions in a Raft group. The group's leader ends overdue decisions, and delivers approved
 * ones.
 */
final class RaftProtocol implements VotingProtocol {
  private static final Duration LEADER_INTERVAL = Duration.ofMillis(250);

  private final ServiceGroup group;
  private final Delivery delivery;
  private final VoteWatch votes;
  private final MeshClock clock;
  private final DecisionExpiry expiry = new DecisionExpiry();

  /** The machine of this peer's replica; empty until the peer has a replica. */
  private volatile Optional<DecisionMachine> replica = Optional.empty();

  RaftProtocol(
      ServiceGroup group, Delivery delivery, CompletionStage<Tasks> tasks, MeshClock clock) {
    this.votes = new VoteWatch(tasks, this);
    this.clock = clock;
    this.group = group;
    this.delivery = delivery;
    group.host(this::newMachine, LEADER_INTERVAL, () -> replica.ifPresent(this::lead));
  }

  private NumberedMachine newMachine() {
    DecisionMachine machine = new DecisionMachine();
    replica = Optional.of(machine);
    return new NumberedMachine(
        machine, answer -> DecisionAnswer.fromBytes(answer).isPassingRefusal());
  }

  private void lead(DecisionMachine machine) {
    if (clock.isSettled()) {
      machine
          .read(table -> expiry.overdue(table, clock.millis(), MeshClock.monotonicMillis()))
          .forEach(this::apply);
    }
    for (Decision approved : machine.read(DecisionTable::undelivered)) {
      delivery.deliver(
          approved.motion(), note -> apply(new DecisionCommand.Delivered(approved.id(), note)));
    }
    votes.tick(machine.read(DecisionTable::awaitedByTasks), MeshClock.monotonicMillis());
  }

  /** Ends the decision of a task before its deadline, if it is open. */
  CompletionStage<DecisionAnswer> withdraw(String id) {
    return apply(new DecisionCommand.Expire(id, clock.millis()));
  }

  CompletionStage<DecisionAnswer> apply(DecisionCommand command) {
    return group.propose(command.toBytes()).thenApply(DecisionAnswer::fromBytes);
  }

  @Override
  public CompletionStage<DecisionAnswer> propose(Motion motion) {
    return DecisionTable.sizeRefusal(motion)
        .map(CompletableFuture::<DecisionAnswer>completedStage)
        .orElseGet(() -> apply(new DecisionCommand.Propose(motion)));
  }

  @Override
  public CompletionStage<DecisionAnswer> vote(String id, String voter, boolean approves) {
    return apply(new DecisionCommand.Vote(id, voter, approves, clock.millis()));
  }

  @Override
  public CompletionStage<DecisionAnswer> find(String id) {
    return read(DecisionMachine.find(id)).thenApply(DecisionAnswer::fromBytes);
  }

  @Override
  public CompletionStage<DecisionAnswer> awaitOutcome(String id, BooleanSupplier isOver) {
    return group.readUntil(() -> find(id), answer -> !VotingProtocol.isOpen(answer), isOver);
  }

  @Override
  public CompletionStage<DecisionChanges> awaitChanges(long revision, BooleanSupplier isOver) {
    return group.readUntil(
        () -> changesAfter(revision), page -> !page.decisions().isEmpty(), isOver);
  }

  private CompletionStage<DecisionChanges> changesAfter(long revision) {
    return read(DecisionMachine.changesAfter(revision)).thenApply(DecisionChanges::fromBytes);
  }

  private CompletionStage<Bytes> read(Bytes query) {
    return group.read(query, () -> new DecisionMachine().query(query));
  }

  CompletionStage<Collection<Decision>> list() {
    return listAfter(0, new HashMap<>());
  }

  private CompletionStage<Collection<Decision>> listAfter(
      long revision, Map<String, Decision> found) {
    return changesAfter(revision)
        .thenCompose(page -> {
          page.decisions().forEach(decision -> found.put(decision.id(), decision));
          return page.more()
              ? listAfter(page.revision(), found)
              : CompletableFuture.completedStage(found.values());
        });
  }

  List<Decision> localCopies() {
    return replica
        .filter(machine -> group.isHosted())
        .map(machine -> machine.read(DecisionTable::all))
        .orElse(List.of());
  }
}
