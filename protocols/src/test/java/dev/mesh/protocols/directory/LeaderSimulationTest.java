package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.Network.Shape;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Disturbs the links of a {@link LeaderMesh}. The oracle knows only what the test has done: which
 * peers it has made bad, and what it has asked for as an operator.
 */
class LeaderSimulationTest {
  private static final List<Integer> SIZES = List.of(3, 3, 3, 4, 5, 5, 7, 14);

  /** A mesh, and the truth about it. */
  private static final class Trial {
    final SeededRandom draws;
    final LeaderMesh mesh;
    final Shape usual;
    final Map<GroupId, PeerId> firstLeaders;
    final Set<PeerId> bad = new HashSet<>();
    final Set<PeerId> drained = new HashSet<>();
    final Map<GroupId, PeerId> pins = new HashMap<>();

    /** The pinned groups whose peer has been bad, or drained, ever since the transfer. */
    final Set<GroupId> pinnedToBad = new HashSet<>();

    final Set<GroupId> pinnedToDrained = new HashSet<>();
    Optional<String> zone = Optional.empty();

    Trial(long seed) {
      draws = new SeededRandom(seed);
      mesh = new LeaderMesh(draws.pick(SIZES), draws.fork());
      usual = new Shape(draws.pick(List.of(0, 5, 35)), 0, 0);
      firstLeaders = Map.copyOf(mesh.leaders);
      mesh.shapeAll(usual);
      mesh.run(20);
    }

    PeerId anyPeer() {
      return draws.pick(mesh.peers);
    }

    GroupId anyGroup() {
      return draws.pick(List.copyOf(mesh.voters.keySet()));
    }

    void spoil(PeerId peer, Shape shape) {
      bad.add(peer);
      mesh.shape(peer, shape);
    }

    void heal() {
      bad.clear();
      pinnedToBad.clear();
      mesh.shapeAll(usual);
    }

    /** Acts as an operator, or lets any voter win an election. */
    void meddle() {
      GroupId group = anyGroup();
      PeerId voter = draws.pick(mesh.voters.get(group));
      switch (draws.below(5)) {
        case 0 -> toggleDrain(voter);
        case 1 -> {
          zone = Optional.of("zone-" + draws.below(3)).filter(any -> draws.chance(70));
          mesh.prefer(zone);
        }
        case 2 -> pin(group, Optional.of(voter));
        case 3 -> pin(group, Optional.empty());
        default -> mesh.leaders.put(group, voter);
      }
    }

    void toggleDrain(PeerId peer) {
      if (!drained.add(peer)) {
        drained.remove(peer);
        pinnedToDrained.removeIf(group -> peer.equals(pins.get(group)));
      }
      mesh.drain(peer, drained.contains(peer));
    }

    void pin(GroupId group, Optional<PeerId> peer) {
      pins.remove(group);
      pinnedToBad.remove(group);
      pinnedToDrained.remove(group);
      peer.ifPresent(it -> pins.put(group, it));
      peer.filter(bad::contains).ifPresent(any -> pinnedToBad.add(group));
      peer.filter(drained::contains).ifPresent(any -> pinnedToDrained.add(group));
      mesh.pin(group, peer);
    }

    /** Returns the voters that may lead a group: each wish narrows them, unless none would stay. */
    List<PeerId> acceptable(GroupId group) {
      PeerId pinned = pins.get(group);
      if (pinned != null
          && (!bad.contains(pinned) || pinnedToBad.contains(group))
          && (!drained.contains(pinned) || pinnedToDrained.contains(group))) {
        return List.of(pinned);
      }
      List<PeerId> left = mesh.voters.get(group);
      List<Predicate<PeerId>> wishes =
          List.of(
              peer -> !bad.contains(peer),
              peer -> !drained.contains(peer),
              peer -> zone.equals(Optional.of("zone-" + mesh.peers.indexOf(peer) % 3)));
      for (Predicate<PeerId> wish : wishes) {
        if (left.stream().noneMatch(wish)) {
          break;
        }
        left = left.stream().filter(wish).toList();
      }
      return left;
    }

    void check() {
      assertEquals(bad, mesh.avoided(), mesh.changes::toString);
      mesh.leaders.forEach((group, leader) ->
          assertTrue(
              acceptable(group).contains(leader),
              () -> "%s leads %s after %s".formatted(leader, group, mesh.changes)));
    }

    void checkNothingChangesFor(long seconds) {
      int before = mesh.changes.size();
      mesh.run(seconds);
      assertEquals(List.of(), mesh.changes.subList(before, mesh.changes.size()));
    }
  }

  private static void simulate(int seeds, Consumer<Trial> script) {
    Seeds.run(
        seeds,
        seed -> {
          Trial trial = new Trial(seed);
          script.accept(trial);
          return trial.mesh.changes.hashCode();
        });
  }

  @Test
  void leadersLeaveSlowAndLossyPeersAndReturnLater() {
    simulate(
        10,
        trial -> {
          boolean isLossy = trial.draws.chance(50);
          int slowMillis =
              trial.draws.pick(List.of(2 * (int) trial.usual.delayMillis() + 65, 225, 450, 1500));
          Shape shape =
              isLossy
                  ? new Shape(trial.usual.delayMillis(), 0, trial.draws.pick(List.of(30, 40, 50)))
                  : new Shape(slowMillis, 0, 0);
          trial.spoil(trial.mesh.leaders.get(trial.anyGroup()), shape);
          if (trial.mesh.peers.size() >= 5) {
            trial.spoil(trial.anyPeer(), shape);
          }
          trial.mesh.run(isLossy ? 90 : 25);
          trial.check();
          trial.checkNothingChangesFor(120);
          trial.heal();
          trial.checkNothingChangesFor(30);
          trial.mesh.run(90);
          trial.check();
          assertEquals(trial.firstLeaders, trial.mesh.leaders);
        });
  }

  @Test
  void nothingMovesIfAllLinksAreEquallyBad() {
    simulate(
        3,
        trial -> {
          for (int phase = 0; phase < 3; phase++) {
            trial.mesh.shapeAll(new Shape(trial.draws.pick(List.of(0, 35, 150, 450)), 0, 0));
            trial.checkNothingChangesFor(5 + trial.draws.below(80));
          }
          trial.mesh.shapeAll(new Shape(35, 0, trial.draws.pick(List.of(1, 3, 20))));
          trial.checkNothingChangesFor(120);
        });
  }

  @Test
  void nothingMovesForOneBadLinkOrOneOutage() {
    simulate(
        3,
        trial -> {
          trial.mesh.pause(trial.anyPeer(), 1000 + trial.draws.below(60_000));
          trial.checkNothingChangesFor(130);
          List<PeerId> others = new ArrayList<>(trial.mesh.peers);
          PeerId one = others.remove(trial.draws.below(others.size()));
          Shape shape = new Shape(trial.draws.below(500), 0, trial.draws.below(40));
          trial.mesh.shape(one, trial.draws.pick(others), shape);
          trial.checkNothingChangesFor(120);
        });
  }

  @Test
  void nothingMovesOnABusyMachine() {
    simulate(
        3,
        trial -> {
          for (int second = 0; second < 180; second++) {
            for (PeerId peer : trial.mesh.peers) {
              long millis = trial.draws.below(trial.draws.chance(3) ? 1500 : 150);
              trial.mesh.events.after(
                  trial.draws.below(1000), () -> trial.mesh.pause(peer, millis));
            }
            trial.checkNothingChangesFor(1);
          }
        });
  }

  @Test
  @Tag("long")
  void operatorsGetTheLeadersThatTheyAskFor() {
    simulate(
        6,
        trial -> {
          for (int phase = 0; phase < 4; phase++) {
            if (phase % 2 == 0) {
              trial.spoil(trial.anyPeer(), new Shape(300, 0, 0));
            } else {
              trial.heal();
            }
            trial.mesh.run(phase % 2 == 0 ? 25 : 150);
            trial.check();
            for (int act = 0; act < 15; act++) {
              trial.meddle();
              trial.mesh.run(4);
              trial.check();
            }
          }
        });
  }

  @Test
  @Tag("long")
  void aPeerThatIsSlowOnlyAsLeaderGetsFewerAndFewerChances() {
    simulate(
        1,
        trial -> {
          GroupId group = trial.anyGroup();
          PeerId peer = trial.mesh.leaders.get(group);
          int chances = 0;
          boolean led = false;
          for (int second = 0; second < 1200; second += 2) {
            boolean leads = trial.mesh.leaders.get(group).equals(peer);
            chances += leads && !led ? 1 : 0;
            led = leads;
            trial.mesh.shape(peer, leads ? new Shape(300, 0, 0) : trial.usual);
            trial.mesh.run(2);
          }
          assertTrue(chances >= 3 && chances <= 6, chances + " chances");
        });
  }

  @Test
  void leadersAvoidAPeerThatKeepsRestarting() {
    simulate(
        2,
        trial -> {
          PeerId peer = trial.mesh.leaders.get(trial.anyGroup());
          for (int restart = 0; restart < 3; restart++) {
            trial.check();
            trial.mesh.restart(peer);
            // A process that restarts loses its leaderships.
            trial.mesh.leaders.replaceAll((group, leader) ->
                leader.equals(peer) ? trial.mesh.voters.get(group).get(1) : leader);
            trial.mesh.run(30);
          }
          trial.bad.add(peer);
          trial.check();
          trial.heal();
          trial.mesh.run(260);
          trial.check();
        });
  }

  @Test
  void aPeerThatHasJustTurnedBadDoesNotGetItsGroupBack() {
    simulate(
        4,
        trial -> {
          GroupId group = trial.mesh.voters.lastKey();
          PeerId peer = trial.mesh.leaders.get(group);
          trial.spoil(peer, new Shape(400, 0, 0));
          trial.mesh.run(7);
          trial.mesh.leaders.put(group, trial.mesh.voters.get(group).get(1));
          for (int second = 0; second < 30; second++) {
            trial.mesh.run(1);
            assertFalse(trial.mesh.leaders.get(group).equals(peer), trial.mesh.changes::toString);
          }
        });
  }
}
