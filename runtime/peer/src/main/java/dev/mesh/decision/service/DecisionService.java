package dev.mesh.decision.service;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.clock.MeshClock;
import dev.mesh.decision.DecisionException;
import dev.mesh.decision.DecisionException.Code;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.failures.Failures;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.groups.calls.Watches;
import dev.mesh.groups.link.Parent;
import dev.mesh.pbft.PbftService;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.Durations;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionChanges;
import dev.mesh.protocols.decision.Motion;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.statemachine.inmemory.ServiceGroup;
import dev.mesh.task.Tasks;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Implements {@link Decisions}: checks each call, and passes it to the {@link VotingProtocol} that
 * the decision uses.
 */
public final class DecisionService implements Decisions {
  public static final String GROUP = "mesh/decisions";

  /**
   * The services of the peer that decisions use.
   *
   * @param tasks completes when the peer is ready
   */
  public record Environment(
      PeerState state,
      CompletionStage<Tasks> tasks,
      ServiceGroup group,
      MeshGossip gossip,
      Duration gossipInterval,
      Store store,
      Optional<PbftService> pbft,
      AgentAwards agents) {}

  private final OpenCalls calls;
  private final MeshClock clock;
  private final PeerState peer;
  private final Delivery delivery;
  private final RaftProtocol raft;
  private final GossipProtocol gossip;
  private final Optional<PbftProtocol> pbft;
  private final Map<String, Validator> validators = new ConcurrentHashMap<>();

  public DecisionService(ActorSystem<?> system, Parent parent, Environment environment) {
    this.calls = OpenCalls.get(system);
    this.clock = MeshClock.get(system);
    this.peer = environment.state();
    this.delivery = new Delivery(environment.tasks(), peer, environment.agents());
    this.raft = new RaftProtocol(environment.group(), delivery, environment.tasks(), clock);
    this.gossip = new GossipProtocol(system, parent, environment, delivery);
    this.pbft =
        environment.pbft().map(service -> new PbftProtocol(system, service, peer.self(), delivery));
    VoteKind votes =
        new VoteKind(this, () -> Behaviour.VOTES.isAt(FeatureGate.get(system).level()));
    environment
        .tasks()
        .thenAccept(
            ready -> ready.handle(VoteKind.KIND.name(), new KindHandler<>(VoteKind.KIND, votes)));
  }

  private PbftProtocol pbft() {
    return pbft.orElseThrow(() -> DecisionException.invalid(PbftSettings.MISSING));
  }

  private VotingProtocol protocolOf(String id) {
    return serviceFor(Protocol.of(Proposal.checkName("id", id)));
  }

  private VotingProtocol serviceFor(Protocol protocol) {
    return switch (protocol) {
      case RAFT -> raft;
      case PBFT -> pbft();
      case GOSSIP -> gossip;
    };
  }

  @Override
  public CompletionStage<Decision> propose(Proposal proposal) {
    return call(() -> {
      Motion motion = motion(proposal, clock.instant());
      return objection(motion)
          .thenCompose(objection -> {
            if (objection.isPresent()) {
              throw DecisionException.invalid("the proposal is refused: " + objection.get());
            }
            return serviceFor(proposal.protocol()).propose(motion);
          });
    });
  }

  /** Proposes the decision for which a task waits. Needs feature level 2. */
  CompletionStage<Decision> proposeFor(String task, String id, VoteKind.Question asked) {
    return call(() -> {
      Instant now = clock.instant();
      Proposal proposal = asked.proposal().id(id).deadline(now.plusMillis(asked.withinMillis()));
      return raft.propose(motion(proposal, now).forTask(task, asked.needed()));
    });
  }

  /** Withdraws the decision of a task, if the task has proposed it. */
  CompletionStage<DecisionAnswer> withdraw(String id) {
    return translated(raft.withdraw(id));
  }

  /** Fills in the defaults of a proposal, and checks its deadline. */
  private Motion motion(Proposal proposal, Instant now) {
    if (peer.registry().isEmpty() || (!clock.isSettled() && proposal.protocol() != Protocol.PBFT)) {
      throw unanswered("this peer is not a member of its mesh yet; wait for Mesh.ready()", false);
    }
    Instant deadline = proposal.deadline().orElse(now.plus(Proposal.DEFAULT_DURATION));
    Instant latest = now.plus(proposal.protocol().longestVote());
    if (deadline.isBefore(now.plusMillis(1)) || deadline.isAfter(latest)) {
      throw DecisionException.invalid(
          "the deadline %s is out of bounds; give a time between now and %s"
              .formatted(deadline, latest));
    }
    String prefix = proposal.protocol() == Protocol.GOSSIP ? Protocol.GOSSIP_PREFIX : "";
    Collection<PeerId> everybody =
        proposal.protocol() == Protocol.PBFT ? pbft().replicas() : workingPeers();
    return new Motion(
        proposal.id().orElseGet(() -> prefix + UUID.randomUUID()),
        proposal.type(),
        proposal.body(),
        proposal.voters().isEmpty()
            ? everybody.stream().map(PeerId::value).sorted().toList()
            : proposal.voters(),
        proposal.threshold(),
        now.toEpochMilli(),
        deadline.toEpochMilli());
  }

  /**
   * Returns the registered peers except the witness peers, because nobody would cast a vote there.
   */
  private Set<PeerId> workingPeers() {
    Map<PeerId, Directory.PeerEntry> peers = new HashMap<>(peer.directory().peers());
    peers.values().removeIf(it -> Directory.isWitness(it.zone()));
    return peers.isEmpty() ? peer.registry() : peers.keySet();
  }

  private CompletionStage<Optional<String>> objection(Motion motion) {
    Optional<String> builtIn =
        Delivery.isAssignment(motion) ? delivery.objection(motion) : Optional.empty();
    Optional<Validator> validator = motion.type().map(validators::get);
    return builtIn.isPresent() || validator.isEmpty()
        ? CompletableFuture.completedStage(builtIn)
        : Callbacks.SHARED.supply(() -> validator.get().objection(motion));
  }

  @Override
  public CompletionStage<Decision> vote(String id, boolean approve) {
    return vote(id, peer.self().value(), approve);
  }

  @Override
  public CompletionStage<Decision> vote(String id, String voter, boolean approve) {
    return call(() -> protocolOf(id).vote(id, Proposal.checkName("voter", voter), approve));
  }

  @Override
  public CompletionStage<Decision> await(String id, Duration wait) {
    return call(() -> protocolOf(id).find(id))
        .thenCompose(known ->
            known.isOpen() && wait.compareTo(Duration.ZERO) > 0
                ? awaitOutcome(id, wait)
                : CompletableFuture.completedStage(known));
  }

  private CompletionStage<Decision> awaitOutcome(String id, Duration wait) {
    OpenCalls.Call<DecisionAnswer> outcome =
        calls.open(Durations.min(wait, Protocol.RAFT.longestVote()), DecisionService::unanswered);
    protocolOf(id).awaitOutcome(id, outcome::isDone).whenComplete(outcome::settle);
    return call(() -> outcome.exceptionallyCompose(stillOpen -> protocolOf(id).find(id)));
  }

  @Override
  public CompletionStage<List<Decision>> list() {
    Comparator<Decision> newestFirst =
        Comparator.comparingLong(it -> -it.motion().proposedAtMillis());
    return translated(raft.list())
        .thenApply(
            kept -> Stream.concat(kept.stream(), copiesOutsideRaft()).sorted(newestFirst).toList());
  }

  @Override
  public Source<Decision, NotUsed> watch() {
    return watch(raft)
        .merge(watch(gossip))
        .merge(pbft.map(DecisionService::watch).orElse(Source.empty()));
  }

  private static Source<Decision, NotUsed> watch(VotingProtocol protocol) {
    return Watches.follow(
            DecisionChanges.NONE,
            (last, isOver) -> translated(protocol.awaitChanges(last.revision(), isOver)))
        .mapConcat(DecisionChanges::decisions);
  }

  @Override
  public void validate(String type, Validator validator) {
    validators.put(Proposal.checkName("type", type), validator);
  }

  @Override
  public void onApproved(String type, Handler handler) {
    if (type.equals(TASK_ASSIGNMENT)) {
      throw DecisionException.invalid(
          "the mesh itself handles the type '%s'; choose another type".formatted(type));
    }
    delivery.register(Proposal.checkName("type", type), handler);
  }

  @Override
  public List<Decision> localCopies() {
    return Stream.concat(raft.localCopies().stream(), copiesOutsideRaft()).toList();
  }

  private Stream<Decision> copiesOutsideRaft() {
    return Stream.concat(
        gossip.localCopies().stream(), pbft.stream().flatMap(it -> it.localCopies().stream()));
  }

  /** Makes a call. The returned stage fails if the call throws an exception or is refused. */
  private static CompletionStage<Decision> call(Supplier<CompletionStage<DecisionAnswer>> call) {
    return translated(CompletableFuture.completedStage(call).thenCompose(Supplier::get))
        .thenApply(answer -> {
          if (answer instanceof DecisionAnswer.Refused refused) {
            throw new DecisionException(
                Code.valueOf(refused.reason().name()), refused.message(), true);
          }
          return ((DecisionAnswer.Found) answer).decision();
        });
  }

  private static <T> CompletionStage<T> translated(CompletionStage<T> stage) {
    return stage.exceptionallyCompose(failure ->
        CompletableFuture.failedStage(
            Failures.unwrap(failure) instanceof ReplicatedLogException log
                ? translate(log)
                : failure));
  }

  private static DecisionException translate(ReplicatedLogException failure) {
    return switch (failure.reason()) {
      case UNAVAILABLE -> unanswered(failure.getMessage(), false);
      case OUTCOME_UNKNOWN -> unanswered(failure.getMessage(), true);
      case OVERLOADED -> new DecisionException(Code.TOO_MUCH, failure.getMessage(), true);
      case TOO_LARGE -> new DecisionException(Code.TOO_LARGE, failure.getMessage(), true);
    };
  }

  static DecisionException unanswered(String why, boolean uncertain) {
    return new DecisionException(Code.UNAVAILABLE, why, !uncertain);
  }
}
