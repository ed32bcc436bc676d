package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Causes the faults of a simulation. */
final class SimulatedFaults {
  private final Scenario scenario;
  private final EventQueue events;
  private final SeededRandom draws;
  private final Network<SimulatedPeer.Sent> network;
  private final Map<PeerId, SimulatedPeer> peers;
  private final Oracle oracle;
  private boolean cutDue;
  private boolean reconnectDue;
  private boolean over;

  SimulatedFaults(
      Scenario scenario,
      EventQueue events,
      SeededRandom draws,
      Network<SimulatedPeer.Sent> network,
      Map<PeerId, SimulatedPeer> peers,
      Oracle oracle) {
    this.scenario = scenario;
    this.events = events;
    this.draws = draws;
    this.network = network;
    this.peers = peers;
    this.oracle = oracle;
  }

  void begin() {
    network.setFaults(draws.below(15), draws.below(10), scenario.maxDelay());
    switch (scenario.theme()) {
      case ANYTHING -> disturb();
      case SHORT_TERMS, RIVAL_CHANGES -> {
        disturb();
        endTerms();
      }
      case LEASES -> {
        network.setFaults(draws.below(5), draws.below(10), scenario.maxDelay());
        deposeLeader();
      }
    }
  }

  /** Ends all faults, repairs the network and restarts all peers. */
  void end() {
    over = true;
    cutDue = false;
    reconnectDue = false;
    network.heal();
    network.setFaults(0, 0, 5);
    peers.values().forEach(peer -> peer.trouble(5, 0));
    startAll();
    peers.values().forEach(peer -> peer.step(diskBusy(false)));
  }

  private static Input diskBusy(boolean busy) {
    return new Input.DiskBusy(busy ? Optional.of("busy") : Optional.empty());
  }

  boolean areOver() {
    return over;
  }

  private void unlessOver(long millis, Runnable action) {
    events.after(
        millis,
        () -> {
          if (!over) {
            action.run();
          }
        });
  }

  private List<PeerId> everybody() {
    return scenario.everybody();
  }

  private List<SimulatedPeer> up() {
    return peers.values().stream().filter(SimulatedPeer::isUp).toList();
  }

  private List<SimulatedPeer> leaders() {
    return up().stream().filter(SimulatedPeer::leads).toList();
  }

  private void disturb() {
    int draw = draws.below(100);
    if (draw < 4) {
      eraseOne();
    } else if (draw < 15) {
      crashSome();
    } else if (draw < 55) {
      startAll();
    } else if (draw < 75) {
      cutSome();
    } else if (draw < 85) {
      network.heal();
    } else if (draw < 90) {
      Network.Shape shape =
          new Network.Shape(draws.below(150), draws.pick(List.of(0, 500, 5_000)), draws.below(50));
      network.setShape(draws.pick(everybody()), draws.pick(everybody()), shape);
    } else {
      network.setFaults(draws.below(40), draws.below(20), 1 + draws.below(60));
      peers.values().forEach(peer -> peer.trouble(1 + draws.below(80), draws.below(20)));
      peers.values().forEach(peer -> peer.step(diskBusy(draws.chance(20))));
    }
    unlessOver(draws.between(1, scenario.pauses().faults()), this::disturb);
  }

  private void startAll() {
    peers.values().stream().filter(peer -> !peer.isUp()).forEach(SimulatedPeer::start);
  }

  private void crashSome() {
    int percent = draws.chance(20) ? 100 : 30;
    for (SimulatedPeer peer : up()) {
      if (draws.chance(percent)) {
        peer.crash();
      }
    }
  }

  /** Erases a peer's replica, but only while the other voters are a majority. */
  private void eraseOne() {
    SimulatedPeer victim = draws.pick(List.copyOf(peers.values()));
    Set<Membership> known = new HashSet<>(Set.of(oracle.membership()));
    peers.values().forEach(peer -> known.add(peer.raft().membership()));
    if (known.stream().allMatch(membership -> survives(membership, victim))) {
      victim.erase();
    }
  }

  /**
   * Returns whether the other voters are a majority, even if the victim is a learner that becomes a
   * voter.
   */
  private boolean survives(Membership membership, SimulatedPeer victim) {
    Set<PeerId> voters = new HashSet<>(membership.voters());
    if (membership.isMember(victim.id())) {
      voters.add(victim.id());
    }
    long left =
        peers.values().stream()
            .filter(peer -> peer != victim && peer.isVoterOf(membership))
            .count();
    return voters.isEmpty() || Quorum.isMajority((int) left, voters.size());
  }

  /** Divides the network in two, sometimes in one direction only. */
  private void cutSome() {
    boolean bothWays = draws.chance(70);
    List<PeerId> side = draws.sample(everybody(), 1 + draws.below(everybody().size() - 1));
    for (PeerId here : side) {
      for (PeerId there : everybody()) {
        if (!side.contains(there)) {
          network.cut(here, there);
          if (bothWays) {
            network.cut(there, here);
          }
        }
      }
    }
  }

  // Short leaderships.

  /** Crashes new leaders, or cuts them off from some of the others. */
  private void endTerms() {
    for (SimulatedPeer leader : leaders()) {
      if (draws.chance(20)) {
        leader.crash();
        network.heal();
        unlessOver(draws.between(50, 300), this::startAll);
      } else if (draws.chance(30)) {
        draws
            .sample(everybody(), draws.below(everybody().size()))
            .forEach(other -> network.cut(leader.id(), other));
      }
    }
    unlessOver(draws.between(1, 20), this::endTerms);
  }

  // Leases.

  /**
   * Repairs everything for a moment, except perhaps the link from the leader to one peer. Then the
   * leader loses its role.
   */
  private void deposeLeader() {
    network.heal();
    startAll();
    slowDown();
    reconnectDue = draws.chance(50);
    PeerId deaf = draws.pick(everybody());
    if (draws.chance(50)) {
      leaders().forEach(leader -> network.cut(leader.id(), deaf));
    }
    unlessOver(draws.between(1, 300), () -> cutDue = true);
    if (draws.chance(50)) {
      unlessOver(draws.between(50, 450), () -> restartSome(deaf));
    }
    unlessOver(draws.between(400, 1_000), this::deposeLeader);
  }

  /**
   * Cuts off the leader when a heartbeat has just arrived, because a lease may begin with that
   * heartbeat. Sometimes reconnects the old leader just when its voters have allowed another peer
   * to campaign.
   */
  void arriving(PeerId from, PeerId to, Message message) {
    if (cutDue && message instanceof Message.AppendEntries it && it.entries().isEmpty()) {
      cutDue = false;
      depose(from);
    } else if (reconnectDue && message instanceof Message.PreVoteResponse it && it.granted()) {
      reconnectDue = false;
      reconnectLeaders(to);
    }
  }

  /** Cuts off the leader, sometimes right after it has started to transfer its leadership. */
  private void depose(PeerId leader) {
    if (draws.chance(20)) {
      peers.get(leader).step(new Input.TransferLeadership(0, draws.pick(everybody())));
    }
    unlessOver(draws.between(0, 5), () -> cutOff(leader));
  }

  /**
   * Slows down the candidate's disk, and reconnects the old leader with all others until it is cut
   * off again.
   */
  private void reconnectLeaders(PeerId candidate) {
    peers.get(candidate).trouble(200, 0);
    for (SimulatedPeer leader : leaders()) {
      for (PeerId other : everybody()) {
        if (!other.equals(candidate)) {
          network.heal(leader.id(), other);
          network.heal(other, leader.id());
        }
      }
    }
    unlessOver(draws.between(5, 50), () -> cutDue = true);
  }

  /** Sometimes slows down some links and disks, or all links to the leader. */
  private void slowDown() {
    boolean some = draws.chance(30);
    boolean toLeaders = draws.chance(40);
    for (SimulatedPeer from : peers.values()) {
      from.trouble(some && draws.chance(30) ? 100 : 3, 0);
      for (SimulatedPeer to : peers.values()) {
        if ((some && draws.chance(30)) || (toLeaders && to.leads())) {
          network.delay(from.id(), to.id(), draws.between(20, 200));
        }
      }
    }
  }

  /** Cuts all links from the leader, and sometimes also those to it. */
  private void cutOff(PeerId leader) {
    boolean bothWays = draws.chance(50);
    for (PeerId other : everybody()) {
      network.cut(leader, other);
      if (bothWays) {
        network.cut(other, leader);
      }
    }
  }

  private void restartSome(PeerId spared) {
    for (SimulatedPeer peer : up()) {
      if (!peer.leads() && !peer.id().equals(spared) && draws.chance(70)) {
        peer.crash();
        peer.start();
      }
    }
  }
}
