package dev.mesh.multijvm.chaos;

import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.VirtualNetwork;
import dev.mesh.testkit.PeerProcess;
import java.util.List;
import java.util.stream.IntStream;

/** A fault of the peer that leads. Peers are numbered from 0. */
@FunctionalInterface
interface Fault {

  /** Injects the fault. */
  Injected inject(int leader);

  /**
   * A fault that is active.
   *
   * @param description a description for the log
   * @param healthy the peers that must accept writes during the fault
   * @param leaderLost whether the healthy peers must elect a new leader
   * @param repair ends the fault
   */
  record Injected(String description, List<Integer> healthy, boolean leaderLost, Runnable repair) {}

  /** Kills the leader with SIGKILL. The repair restarts it. */
  static Fault kill(TestMesh mesh) {
    return leader -> {
      PeerProcess peer = mesh.peer(leader);
      peer.kill();
      return new Injected(peer.name() + " is killed", others(mesh, leader), true, peer::start);
    };
  }

  /** Stops the leader with SIGTERM. The repair restarts it. */
  static Fault stop(TestMesh mesh) {
    return leader -> {
      PeerProcess peer = mesh.peer(leader);
      peer.stop();
      return new Injected(peer.name() + " is stopped", others(mesh, leader), true, peer::start);
    };
  }

  /** Freezes the leader with SIGSTOP. The repair resumes it. */
  static Fault freeze(TestMesh mesh) {
    return leader -> {
      PeerProcess peer = mesh.peer(leader);
      peer.freeze();
      return new Injected(peer.name() + " is frozen", others(mesh, leader), true, peer::resume);
    };
  }

  /** Cuts all links of the leader in both directions. */
  static Fault isolate(TestMesh mesh, VirtualNetwork network) {
    return leader -> {
      List<Integer> others = others(mesh, leader);
      others.forEach(other -> cutBoth(network, leader, other));
      return new Injected(
          mesh.peer(leader).name() + " is isolated",
          others,
          true,
          () -> others.forEach(other -> healBoth(network, leader, other)));
    };
  }

  /** Drops everything that the leader sends to the other peers. */
  static Fault mute(TestMesh mesh, VirtualNetwork network) {
    return leader -> {
      List<Integer> others = others(mesh, leader);
      others.forEach(other -> network.cut(leader, other));
      return new Injected(
          mesh.peer(leader).name() + " cannot send",
          others,
          true,
          () -> others.forEach(other -> network.heal(leader, other)));
    };
  }

  /** Drops everything that the other peers send to the leader. */
  static Fault deafen(TestMesh mesh, VirtualNetwork network) {
    return leader -> {
      List<Integer> others = others(mesh, leader);
      others.forEach(other -> network.cut(other, leader));
      return new Injected(
          mesh.peer(leader).name() + " cannot receive",
          others,
          true,
          () -> others.forEach(other -> network.heal(other, leader)));
    };
  }

  /**
   * Cuts the link between the leader and one other peer. Both still reach the third one, so a
   * majority remains connected.
   */
  static Fault cutOneLink(TestMesh mesh, VirtualNetwork network) {
    return leader -> {
      int lost = others(mesh, leader).get(0);
      cutBoth(network, leader, lost);
      return new Injected(
          mesh.peer(leader).name() + " and " + mesh.peer(lost).name() + " cannot reach each other",
          List.of(others(mesh, leader).get(1)),
          false,
          () -> healBoth(network, leader, lost));
    };
  }

  private static void cutBoth(VirtualNetwork network, int one, int other) {
    network.cut(one, other);
    network.cut(other, one);
  }

  private static void healBoth(VirtualNetwork network, int one, int other) {
    network.heal(one, other);
    network.heal(other, one);
  }

  private static List<Integer> others(TestMesh mesh, int peer) {
    return IntStream.range(0, mesh.peers().size()).filter(i -> i != peer).boxed().toList();
  }
}
