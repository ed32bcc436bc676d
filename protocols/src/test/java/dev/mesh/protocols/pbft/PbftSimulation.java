package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Verifier;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Simulates a group with f faulty replicas, a hostile client, a bad network and crashes. Then the
 * network heals while the attackers go on, and all calls of patient clients must be answered. A
 * client that gives calls up must get answers, too, and no proven equivocator may stay primary.
 */
final class PbftSimulation implements Attacker.World {
  static final Limits LIMITS = new Limits(4, 128);
  static final int TICK_MILLIS = 50;
  static final List<PeerId> CLIENTS = List.of(new PeerId("c0"), new PeerId("c1"));
  private static final int FAULTY_MILLIS = 4_000;
  private static final int PATIENCE_MILLIS = 600_000;

  /** The ways in which a replica is faulty. */
  enum Fault {
    SILENT,
    SELECTIVE,
    SLOW,
    EQUIVOCATOR,
    CERTIFICATE_LIAR,
    REPLAYER,
    MUTATOR,
    TWINS,
    STARVER,
    CONCEALER,
    ACCOMPLICE,
    AMNESIAC
  }

  final EventQueue events = new EventQueue();
  final Invariants invariants = new Invariants();
  final Set<PeerId> liars = new HashSet<>();
  final SeededRandom random;
  final ReplicaSet group;
  private final Verifier verifier;
  private final Network<PbftMessage> network;
  private final List<SimulatedReplica> replicas = new ArrayList<>();
  private final List<Attacker.Amnesiac> amnesiacs = new ArrayList<>();
  private final Map<PeerId, PbftClient<Integer>> clients = new TreeMap<>();
  private final ImpatientClient impatient;
  private final Set<PeerId> left = new HashSet<>();
  private final Set<Integer> unanswered = new HashSet<>();
  private BiPredicate<PeerId, PbftMessage> isWithheld = (to, message) -> false;
  private int calls;
  private boolean isHealed;

  PbftSimulation(int size, long seed) {
    random = new SeededRandom(seed);
    group = TestKeys.group(size);
    verifier = new Verifier(group, LIMITS, new TestKeys(CLIENTS.get(0)));
    network = new Network<>(events, random.fork(), this::receive);
    CLIENTS.forEach(id -> clients.put(id, new PbftClient<>(group, new TestKeys(id), 1)));
    impatient = new ImpatientClient(this);
  }

  /** Draws f faulty replicas among the first primaries. They collude, or each has its own fault. */
  private Map<PeerId, Fault> drawFaults() {
    boolean isCollusion = group.weakQuorum() > 2 && random.chance(30);
    Map<PeerId, Fault> faults = new TreeMap<>();
    for (PeerId id :
        random.sample(group.replicas().subList(0, group.weakQuorum()), group.weakQuorum() - 1)) {
      faults.put(id, isCollusion ? Fault.ACCOMPLICE : random.pick(List.of(Fault.values())));
    }
    return faults;
  }

  private SimulatedReplica addCorrect(PeerId id) {
    SimulatedReplica replica = new SimulatedReplica(this, id, Optional.empty());
    replicas.add(replica);
    return replica;
  }

  private void addFaulty(PeerId id, Fault fault) {
    switch (fault) {
      case SILENT -> add(id, new Attacker.Silent());
      case SELECTIVE -> add(id, new Attacker.Selective());
      case SLOW -> add(id, new Attacker.Slow());
      case EQUIVOCATOR -> add(id, new Attacker.Equivocator());
      case CERTIFICATE_LIAR -> add(id, new Attacker.CertificateLiar());
      case REPLAYER -> add(id, new Attacker.Replayer());
      case MUTATOR -> add(id, new Attacker.Mutator());
      case TWINS -> add(id, new Attacker.Twin(true), new Attacker.Twin(false));
      case STARVER -> add(id, new Attacker.Starver());
      case CONCEALER -> add(id, new Attacker.Concealer());
      case ACCOMPLICE -> add(id, new Accomplice());
      case AMNESIAC -> amnesiacs.add(new Attacker.Amnesiac(addCorrect(id)));
    }
  }

  private void add(PeerId id, Attacker... attackers) {
    liars.add(id);
    for (Attacker attacker : attackers) {
      attacker.world = this;
      attacker.keys = new TestKeys(id);
      replicas.add(new SimulatedReplica(this, id, Optional.of(attacker)));
    }
  }

  /** Runs with drawn faults, and returns a hash of the outcome. */
  long run() {
    return run(drawFaults());
  }

  /** Runs with a faulty first primary whose successor is faulty, too. */
  long run(Fault ofPrimary, Fault ofNextPrimary) {
    return run(Map.of(group.primary(0), ofPrimary, group.primary(1), ofNextPrimary));
  }

  private long run(Map<PeerId, Fault> faults) {
    for (PeerId id : group.replicas()) {
      if (faults.containsKey(id)) {
        addFaulty(id, faults.get(id));
      } else {
        addCorrect(id);
      }
    }
    replicas.forEach(SimulatedReplica::start);
    drawSides();
    tickClients();
    disturb();
    events.run(FAULTY_MILLIS, () -> false);
    isHealed = true;
    heal();
    int lastCall = calls + 4;
    int answers = impatient.answers();
    demand(
        "all calls are answered",
        () -> calls > lastCall && unanswered.stream().allMatch(call -> call > lastCall));
    demand("a client that gives calls up gets answers", () -> impatient.answers() > answers);
    demand(
        "no proven equivocator stays primary",
        () -> correctStates().noneMatch(it -> it.isProvenFaulty(it.primary())));
    long reached = invariants.lastSequence();
    demand(
        "all correct replicas catch up and vote",
        () ->
            replicas.stream()
                .allMatch(it -> it.attacker.isPresent() || hasCaughtUp(it.state(), reached)));
    return invariants.hash() * 31 + events.now();
  }

  /**
   * Runs with a faulty first primary and no other fault, so that only the primary's own conduct can
   * end its view. The impatient client must get an answer within each of its call time-outs.
   * Returns the lowest view of a correct replica.
   */
  long runUnder(Attacker primary, int callTimeouts) {
    add(group.primary(0), primary);
    group.replicas().stream().skip(1).forEach(this::addCorrect);
    heal();
    tickClients();
    for (int round = 0; round < callTimeouts; round++) {
      int answers = impatient.answers();
      events.run(events.now() + ImpatientClient.CALL_TIMEOUT_TICKS * TICK_MILLIS, () -> false);
      assertTrue(impatient.answers() > answers, "a client that gives calls up gets answers");
    }
    return correctStates().mapToLong(it -> it.view).min().orElseThrow();
  }

  private Stream<PbftState> correctStates() {
    return replicas.stream().filter(it -> it.attacker.isEmpty()).map(SimulatedReplica::state);
  }

  /**
   * Returns whether a replica has executed up to {@code sequence} and may vote. With f above 1, a
   * replica that has lost its disk may instead be waiting for a view change that too few replicas
   * want so far.
   */
  private boolean hasCaughtUp(PbftState state, long sequence) {
    return state.executed >= sequence
        && (state.mayVote || (group.weakQuorum() > 2 && state.wantedView > state.view));
  }

  private void demand(String what, BooleanSupplier condition) {
    long deadline = events.now() + PATIENCE_MILLIS;
    while (!condition.getAsBoolean()) {
      assertTrue(events.now() < deadline, what);
      events.run(events.now() + TICK_MILLIS, () -> false);
    }
  }

  private void disturb() {
    if (isHealed) {
      return;
    }
    switch (random.below(16)) {
      case 0 -> random.pick(replicas).crash();
      case 1 -> restart(replicas);
      case 2 -> restart(random.sample(replicas, 2));
      case 3 -> network.setFaults(random.below(40), random.below(10), random.between(1, 150));
      case 4 -> cutOff(random.sample(group.replicas(), 1 + random.below(group.weakQuorum())));
      case 5 -> drawSides();
      case 6 -> amnesiacs.forEach(Attacker.Amnesiac::strike);
      case 7, 8, 9, 10, 11, 12 -> interruptAView();
      default -> heal();
    }
    events.after(random.below(600), this::disturb);
  }

  /**
   * Lets batches get prepared or committed at a single replica, and then makes all timers expire.
   */
  private void interruptAView() {
    heal();
    Phase phase = random.pick(List.of(Phase.PREPARE, Phase.COMMIT));
    PeerId favourite = random.pick(group.replicas());
    isWithheld =
        (to, message) ->
            message instanceof CertifiedBatch
                || (message instanceof SignedVote it
                    && it.vote().phase() == phase
                    && !to.equals(favourite));
    events.after(2 * TICK_MILLIS, () -> replicas.forEach(SimulatedReplica::skipTimeOut));
  }

  private static void restart(List<SimulatedReplica> some) {
    some.forEach(SimulatedReplica::crash);
    some.forEach(SimulatedReplica::start);
  }

  private void cutOff(List<PeerId> minority) {
    boolean stillHear = random.chance(30);
    for (PeerId one : minority) {
      for (PeerId other : group.replicas()) {
        network.cut(one, other);
        if (!stillHear) {
          network.cut(other, one);
        }
      }
    }
  }

  private void heal() {
    isWithheld = (to, message) -> false;
    network.heal();
    network.setFaults(0, 0, 10);
    replicas.forEach(SimulatedReplica::start);
  }

  /** Divides the participants into the two halves that attackers treat differently. */
  private void drawSides() {
    left.clear();
    left.add(random.pick(CLIENTS));
    left.addAll(
        random.sample(group.replicas(), (int) random.between(group.weakQuorum(), group.quorum())));
  }

  @Override
  public ReplicaSet group() {
    return group;
  }

  @Override
  public SeededRandom random() {
    return random;
  }

  @Override
  public EventQueue events() {
    return events;
  }

  @Override
  public boolean isOnLeft(PeerId participant) {
    return left.contains(participant);
  }

  @Override
  public List<Signatures> liarKeys() {
    return group.replicas().stream()
        .filter(liars::contains)
        .<Signatures>map(TestKeys::new)
        .toList();
  }

  private void tickClients() {
    clients.forEach(
        (id, client) -> client.onTick(call -> false).forEach(again -> sendHonestly(id, again)));
    impatient.onTick();
    if (unanswered.size() < 6) {
      PeerId id = random.pick(CLIENTS);
      int burst = random.below(200) == 0 ? NormalCase.MIN_PIPELINED_REQUESTS + 4 : 1;
      IntStream.range(0, burst).forEach(any -> call(id));
    }
    if (random.chance(15)) {
      new Attacker.HostileClient(this).strike();
    }
    events.after(TICK_MILLIS, this::tickClients);
  }

  private void call(PeerId id) {
    calls++;
    unanswered.add(calls);
    PbftEffect.Send send = clients.get(id).propose(Bytes.utf8("call " + calls), calls);
    invariants.onIssued((Request) send.message());
    sendHonestly(id, send);
  }

  /** Sends a message from a correct participant. The message must pass all checks. */
  void sendHonestly(PeerId from, PbftEffect.Send send) {
    verifier.check(from, send.message());
    send.to().forEach(to -> network.send(from, to, send.message()));
  }

  @Override
  public void sendUnchecked(PeerId from, PeerId to, Bytes bytes) {
    try {
      PbftMessage message = PbftCodec.decode(bytes);
      verifier.check(from, message);
      network.send(from, to, message);
    } catch (InvalidMessageException e) {
      // the receiver drops it
    }
  }

  private void receive(PeerId from, PeerId to, PbftMessage message) {
    if (message instanceof Reply reply && to.equals(ImpatientClient.ID)) {
      impatient.onReply(from, reply);
    } else if (message instanceof Reply reply && clients.containsKey(to)) {
      clients
          .get(to)
          .onReply(from, reply)
          .ifPresent(answered -> {
            invariants.onAccepted(reply);
            unanswered.remove(answered.call());
          });
    }
    for (SimulatedReplica replica : replicas) {
      if (replica.id.equals(to) && !isWithheld.test(to, message)) {
        replica.receive(from, message);
      }
    }
  }
}
