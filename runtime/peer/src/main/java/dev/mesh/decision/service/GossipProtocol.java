package dev.mesh.decision.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.groups.link.Parent;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionChanges;
import dev.mesh.protocols.decision.GossipVoting;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.protocols.decision.Tally;
import dev.mesh.protocols.directory.Ring;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Passes calls to the {@link GossipVotingActor} of this peer. */
final class GossipProtocol implements VotingProtocol {
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  private final OpenCalls calls;
  private final MeshClock clock;
  private final PeerState peer;
  private final Duration interval;
  private final Consumer<GossipVotingActor.Command> actor;
  private volatile List<Decision> localCopies = List.of();

  GossipProtocol(
      ActorSystem<?> system,
      Parent parent,
      DecisionService.Environment environment,
      Delivery delivery) {
    this.calls = OpenCalls.get(system);
    this.clock = MeshClock.get(system);
    this.peer = environment.state();
    this.interval = environment.gossipInterval();
    this.actor =
        parent.spawn(
            Behaviors.supervise(
                    GossipVotingActor.create(environment, delivery, all -> localCopies = all))
                .onFailure(SupervisorStrategy.stop()),
            "gossip-voting",
            DispatcherSelector.blocking());
  }

  private Duration spreadingTime() {
    return Duration.ofMillis(
        GossipVoting.spreadingMillis(peer.registry().size(), interval.toMillis()));
  }

  @Override
  public CompletionStage<DecisionAnswer> propose(Motion motion) {
    Map<PeerId, String> reachable = new HashMap<>(peer.directory().ringZones());
    reachable.keySet().retainAll(peer.reachable());
    reachable.putIfAbsent(peer.self(), "");
    Tally first =
        Tally.open(motion, peer.registry(), Ring.of(reachable), spreadingTime().toMillis());
    return ask(
        voting -> Optional.of(voting.propose(first, peer.registry().size())), ANSWER_TIMEOUT);
  }

  /**
   * Waits until the vote has reached the voter's teller (the only peer that accepts this voter's
   * vote), and the teller's tally has come back.
   */
  @Override
  public CompletionStage<DecisionAnswer> vote(String id, String voter, boolean approves) {
    return find(id)
        .thenCompose(arrived -> {
          long castAtMillis = clock.millis();
          return ask(
              voting -> voting.vote(id, voter, approves, castAtMillis),
              spreadingTime().plus(ANSWER_TIMEOUT));
        });
  }

  /**
   * Finds a decision. If the id is unknown here, waits up to {@link #spreadingTime} for gossip to
   * bring the decision.
   */
  @Override
  public CompletionStage<DecisionAnswer> find(String id) {
    long untilNanos = System.nanoTime() + spreadingTime().toNanos();
    return ask(
        voting ->
            Optional.of(voting.find(id))
                .filter(answer ->
                    answer instanceof DecisionAnswer.Found || System.nanoTime() - untilNanos > 0),
        spreadingTime().plus(ANSWER_TIMEOUT));
  }

  @Override
  public CompletionStage<DecisionAnswer> awaitOutcome(String id, BooleanSupplier isOver) {
    return await(
        voting -> Optional.of(voting.find(id)).filter(answer -> !VotingProtocol.isOpen(answer)),
        isOver);
  }

  @Override
  public CompletionStage<DecisionChanges> awaitChanges(long revision, BooleanSupplier isOver) {
    return await(
        voting ->
            Optional.of(voting.changesAfter(revision)).filter(page -> !page.decisions().isEmpty()),
        isOver);
  }

  List<Decision> localCopies() {
    return localCopies;
  }

  private <T> CompletionStage<T> ask(
      Function<GossipVoting, Optional<T>> attempt, Duration timeout) {
    OpenCalls.Call<T> answer = calls.open(timeout, DecisionService::unanswered);
    answer.beginAttempt();
    actor.accept(new GossipVotingActor.Request<>(attempt, answer::isDone, answer));
    return answer;
  }

  private <T> CompletionStage<T> await(
      Function<GossipVoting, Optional<T>> attempt, BooleanSupplier isOver) {
    CompletableFuture<T> answer = calls.open(DecisionService::unanswered);
    actor.accept(new GossipVotingActor.Request<>(attempt, isOver, answer));
    return answer;
  }
}
