package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Simulates a group with clients and an operator who changes the membership. First the faults of a
 * {@link Scenario} happen; then the faults end, and the group must make progress and keep its
 * leader. The seed decides everything.
 */
final class RaftSimulation {
  /**
   * The maximum number of sessions in the state machine. The limit is so low that clients lose
   * their sessions.
   */
  static final int SESSIONS = 4;

  /** The maximum number of answers kept for each session. */
  static final int ANSWERS = 4;

  private static final long CALM_MILLIS = 10_000;

  /**
   * The longest pause of a client after the faults have ended. The pause is long, because most of
   * the simulation's work happens in that phase.
   */
  private static final long CALM_PAUSE_MILLIS = 300;

  /** The time after which all leadership transfers have ended. */
  private static final long SETTLING_MILLIS = 500;

  private static final long QUIET_MILLIS = 1_000;

  private final SeededRandom draws;
  private final Scenario scenario;
  private final EventQueue events = new EventQueue();
  private final Oracle oracle;
  private final Network<SimulatedPeer.Sent> network;
  private final Map<PeerId, SimulatedPeer> peers = new TreeMap<>();
  private final Map<Long, SimulatedClient> requests = new HashMap<>();
  private final List<SimulatedClient> clients = new ArrayList<>();
  private final SimulatedOperator operator;
  private final SimulatedFaults faults;
  private final long maxKeptBytes;
  private long lastRequest;
  private long lastCommand;

  RaftSimulation(long seed) {
    draws = new SeededRandom(seed);
    scenario = Scenario.drawn(draws);
    network = new Network<>(events, draws.fork(), this::deliver);
    oracle = new Oracle(scenario.founders());
    maxKeptBytes = draws.pick(List.of(0L, 700L, 100_000L));
    operator = new SimulatedOperator(draws.fork(), scenario.everybody());
    faults = new SimulatedFaults(scenario, events, draws.fork(), network, peers, oracle);
    for (PeerId id : scenario.everybody()) {
      peers.put(
          id, new SimulatedPeer(id, scenario, events, network, oracle, this::answer, draws.fork()));
    }
    for (int i = 2 + draws.below(3); i > 0; i--) {
      clients.add(
          new SimulatedClient(events, draws.fork(), oracle, this::propose, () -> ++lastCommand));
    }
  }

  Oracle oracle() {
    return oracle;
  }

  /** Runs the simulation. Returns a hash of all events. */
  long run() {
    peers.values().forEach(SimulatedPeer::start);
    clients.forEach(this::keepBusy);
    read();
    compact();
    order();
    faults.begin();
    events.run(scenario.faultsMillis(), () -> false);
    demandProgress();
    demandQuiet();
    return oracle.trace();
  }

  private List<SimulatedPeer> up() {
    return peers.values().stream().filter(SimulatedPeer::isUp).toList();
  }

  /** Delivers a message. Sometimes damages a chunk of a snapshot. */
  private void deliver(PeerId from, PeerId to, SimulatedPeer.Sent sent) {
    Message arrived = sent.message();
    if (arrived instanceof Message.InstallSnapshot it && !faults.areOver() && draws.chance(5)) {
      byte[] altered = it.chunk().toArray();
      altered[draws.below(altered.length)] ^= 1;
      arrived =
          new Message.InstallSnapshot(
              it.term(), it.mark(), it.offset(), Bytes.wrap(altered), it.last(), it.checksum());
    }
    faults.arriving(from, to, arrived);
    peers.get(to).step(new Input.Receive(from, sent.incarnation(), arrived));
  }

  // Clients and the operator.

  /** Returns the peer that a request goes to: usually one that considers itself the leader. */
  private Optional<SimulatedPeer> somePeer() {
    List<SimulatedPeer> leaders = up().stream().filter(SimulatedPeer::leads).toList();
    if (!leaders.isEmpty() && !draws.chance(10)) {
      return Optional.of(draws.pick(leaders));
    }
    return up().isEmpty() ? Optional.empty() : Optional.of(draws.pick(up()));
  }

  private void keepBusy(SimulatedClient client) {
    client.act();
    events.after(
        draws.between(1, faults.areOver() ? CALM_PAUSE_MILLIS : 30), () -> keepBusy(client));
  }

  private void propose(SimulatedClient client, Bytes command) {
    requests.put(++lastRequest, client);
    Input propose = new Input.Propose(lastRequest, command);
    somePeer().ifPresent(peer -> peer.step(propose));
  }

  private void answer(long request, SimulatedCommand.Answer answer) {
    SimulatedClient client = requests.remove(request);
    if (faults.areOver() || !draws.chance(20)) {
      events.after(draws.between(0, 20), () -> client.answered(answer));
    }
  }

  private void read() {
    oracle.readBegins(++lastRequest);
    long id = lastRequest;
    somePeer().ifPresent(peer -> peer.step(new Input.Read(id, peer.clock())));
    long most = faults.areOver() ? CALM_PAUSE_MILLIS : scenario.pauses().reads();
    events.after(draws.between(1, most), this::read);
  }

  private void compact() {
    if (!up().isEmpty()) {
      SimulatedPeer peer = draws.pick(up());
      peer.compact(peer.raft().appliedIndex() - draws.below(10), maxKeptBytes);
      if (draws.chance(30)) {
        peer.step(new Input.PipelineSnapshots());
      }
    }
    events.after(draws.between(1, scenario.pauses().compactions()), this::compact);
  }

  /** Sends the operator's requests from time to time, also to followers and new leaders. */
  private void order() {
    if (faults.areOver() || scenario.isAbout(Scenario.Theme.SHORT_TERMS)) {
      return;
    }
    somePeer().ifPresent(this::order);
    events.after(draws.between(1, scenario.pauses().orders()), this::order);
  }

  /**
   * Sends one request of the operator. Waits while a voter is lost for good: removing another voter
   * could lose the majority.
   */
  private void order(SimulatedPeer peer) {
    Membership now = peer.raft().membership();
    if (!now.voters().stream().allMatch(voter -> peers.get(voter).isVoterOf(now))) {
      return;
    }
    peer.step(
        scenario.isAbout(Scenario.Theme.RIVAL_CHANGES)
            ? operator.rivalOrder(++lastRequest, now)
            : operator.order(++lastRequest, now));
  }

  // Checks after the faults have ended.

  /** Checks that a new command is acknowledged and reaches every member. */
  private void demandProgress() {
    faults.end();
    long before = oracle.lastCommitted();
    int acknowledged = oracle.count("acknowledged");
    int reads = oracle.count("reads");
    events.run(
        scenario.faultsMillis() + CALM_MILLIS,
        () ->
            oracle.count("acknowledged") > acknowledged + 5
                && oracle.count("reads") > reads + 5
                && slowestMachine() > before);
    if (slowestMachine() <= before
        || oracle.count("acknowledged") <= acknowledged + 5
        || oracle.count("reads") <= reads + 5) {
      throw new AssertionError("no progress by " + events.now() + " ms: " + standing());
    }
  }

  /** Checks that neither members nor removed peers depose a healthy leader. */
  private void demandQuiet() {
    events.run(events.now() + SETTLING_MILLIS, () -> false);
    long term = leader().map(peer -> peer.raft().term()).orElse(0L);
    events.run(events.now() + QUIET_MILLIS, () -> false);
    long later = leader().map(peer -> peer.raft().term()).orElse(0L);
    if (term == 0 || later != term) {
      throw new AssertionError("term " + term + " did not last: " + standing());
    }
  }

  private Optional<SimulatedPeer> leader() {
    return peers.values().stream()
        .filter(SimulatedPeer::leads)
        .max(Comparator.comparingLong(peer -> peer.raft().term()));
  }

  /** Returns the lowest applied index of all members; 0 if there is no leader. */
  private long slowestMachine() {
    return leader().stream()
        .flatMap(leader -> leader.raft().membership().members().stream())
        .mapToLong(member -> peers.get(member).machine().mark().index())
        .min()
        .orElse(0);
  }

  private String standing() {
    StringBuilder text = new StringBuilder();
    for (SimulatedPeer peer : peers.values()) {
      Raft raft = peer.raft();
      text.append(
          String.format(
              "%n%s %s term %d, log %d..%d, committed %d, applied %d, %s",
              peer.id(),
              raft.role(),
              raft.term(),
              raft.firstIndex(),
              raft.lastIndex(),
              raft.commitIndex(),
              raft.appliedIndex(),
              raft.membership()));
    }
    return text.toString();
  }
}
