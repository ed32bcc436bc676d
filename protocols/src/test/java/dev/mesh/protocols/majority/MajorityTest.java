package dev.mesh.protocols.majority;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@link MajoritySimulation} from many seeds, with the default and the fast settings. */
@Tag("lane2")
class MajorityTest {
  private static final int SEEDS = 2;
  private static final long SETTLED = 30_000;

  enum Times {
    DEFAULT,
    FAST;

    Profile profile() {
      return this == DEFAULT ? Profile.DEFAULT : Profile.FAST;
    }
  }

  private static PeerId peer(int index) {
    return new PeerId("p" + index);
  }

  private static List<PeerId> peers(int from, int to) {
    List<PeerId> peers = new ArrayList<>();
    for (int i = from; i < to; i++) {
      peers.add(peer(i));
    }
    return peers;
  }

  /** Runs a scenario from several seeds, each time on a settled mesh of {@code count} peers. */
  private static void forSeeds(Times times, int count, Consumer<MajoritySimulation> scenario) {
    Seeds.run(
        SEEDS,
        seed -> {
          MajoritySimulation mesh = new MajoritySimulation(seed, times.profile(), count, 0);
          mesh.startAll(3_000);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, count));
          scenario.accept(mesh);
          return mesh.trace();
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,1,0", "DEFAULT,3,0", "FAST,3,2", "FAST,5,0", "DEFAULT,5,2"})
  void peersThatStartTogetherFormOneCluster(Times times, int founders, int newcomers) {
    Seeds.run(
        SEEDS,
        seed -> {
          MajoritySimulation mesh =
              new MajoritySimulation(seed, times.profile(), founders, newcomers);
          mesh.startAll(10_000);
          mesh.run(10_000 + SETTLED);
          mesh.assertOnlyWritable(peers(0, founders + newcomers));
          assertEquals(1, mesh.formedClusters());
          return mesh.trace();
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,5,1", "FAST,5,1", "DEFAULT,5,2", "FAST,5,2", "FAST,3,1", "DEFAULT,3,1"})
  void survivorsKeepWritingThoughTheirTicksComeLate(Times times, int count, int dead) {
    forSeeds(
        times,
        count,
        mesh -> {
          mesh.setFaults(0, 2);
          peers(0, dead).forEach(mesh::crash);
          mesh.run(120_000);
          mesh.setFaults(0, 0);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(dead, count));
          peers(0, dead).forEach(mesh::start);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, count));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3,2", "FAST,3,2", "FAST,2,3", "FAST,4,1", "DEFAULT,2,1"})
  void theLargerSideKeepsWritingAndTheOtherReturns(Times times, int left, int right) {
    forSeeds(
        times,
        left + right,
        mesh -> {
          List<PeerId> some = peers(0, left);
          List<PeerId> others = peers(left, left + right);
          mesh.cutBetween(some, others);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(left > right ? some : others);
          mesh.mend();
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, left + right));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3,true", "FAST,3,true", "FAST,3,false", "FAST,4,false", "DEFAULT,5,true"})
  void oneEndOfACutLinkTurnsReadOnlyAndNamesTheLink(Times times, int count, boolean oneWay) {
    forSeeds(
        times,
        count,
        mesh -> {
          PeerId last = peer(count - 1);
          mesh.cut(peer(0), last);
          if (!oneWay) {
            mesh.cut(last, peer(0));
          }
          mesh.run(120_000);
          mesh.assertOnlyWritable(peers(0, count - 1));
          String why = mesh.peer(count - 1).verdict().why();
          assertTrue(why.contains("link between this peer and p0 is cut"), why);
          mesh.mend();
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, count));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3", "FAST,4", "FAST,5"})
  void aPeerThatReturnsBehindACutLinkDoesNotReplaceTheOtherEnd(Times times, int count) {
    forSeeds(
        times,
        count,
        mesh -> {
          mesh.crash(peer(0));
          mesh.run(SETTLED);
          mesh.cutBetween(peers(0, 1), peers(count - 1, count));
          mesh.start(peer(0));
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(1, count));
          mesh.mend();
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, count));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,0,0", "DEFAULT,0,30000", "FAST,0,30000", "FAST,2,0"})
  void aNewPeerJoinsWhileAnotherIsStopped(Times times, int stopped, long pauseMillis) {
    Seeds.run(
        SEEDS,
        seed -> {
          MajoritySimulation mesh = new MajoritySimulation(seed, times.profile(), 3, 1);
          peers(0, 3).forEach(mesh::start);
          mesh.run(SETTLED);
          mesh.stop(peer(stopped));
          mesh.run(pauseMillis);
          mesh.start(peer(3));
          mesh.run(SETTLED);
          List<PeerId> running = peers(0, 4);
          running.remove(peer(stopped));
          mesh.assertOnlyWritable(running);
          mesh.start(peer(stopped));
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, 4));
          return mesh.trace();
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3", "FAST,3", "FAST,5"})
  void aPeerRestartsWhileAnotherIsStopped(Times times, int count) {
    forSeeds(
        times,
        count,
        mesh -> {
          mesh.stop(peer(0));
          mesh.run(SETTLED);
          mesh.stop(peer(1));
          mesh.run(SETTLED);
          mesh.start(peer(1));
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(1, count));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3,1", "FAST,3,1", "FAST,5,2", "FAST,4,2"})
  void survivorsContinueWithoutForgottenPeersThoughTheseReturn(Times times, int count, int left) {
    List<PeerId> survivors = peers(0, left);
    List<PeerId> lost = peers(left, count);
    forSeeds(
        times,
        count,
        mesh -> {
          lost.forEach(mesh::crash);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(List.of());
          mesh.forget(survivors, lost); // at all of them at once
          mesh.run(SETTLED);
          mesh.forget(peers(0, 1), lost); // and again
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(survivors);
          lost.forEach(mesh::start);
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(survivors);
          mesh.assertStopped(lost);
        });
  }

  @Test
  void aPeerFollowsOthersThatHaveForgottenPeersMeanwhile() {
    forSeeds(
        Times.FAST,
        5,
        mesh -> {
          peers(2, 5).forEach(mesh::crash);
          mesh.cutBetween(peers(0, 1), peers(1, 2));
          mesh.run(SETTLED);
          mesh.forget(peers(0, 1), peers(2, 5));
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(List.of());
          mesh.mend();
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, 2));
        });
  }

  @ParameterizedTest
  @CsvSource({"FAST,30000", "FAST,40000", "DEFAULT,30000"})
  void threeMinoritiesWriteSoonAfterTheRepairAndNobodyIsRemoved(Times times, long cutMillis) {
    forSeeds(
        times,
        5,
        mesh -> {
          mesh.cutBetween(peers(0, 2), peers(2, 5));
          mesh.cutBetween(peers(2, 4), peers(4, 5));
          mesh.run(cutMillis);
          mesh.assertOnlyWritable(List.of());
          mesh.mend();
          mesh.run(5_000);
          mesh.assertOnlyWritable(peers(0, 5));
          assertEquals(0, replacedSystems(mesh, 5));
        });
  }

  @Test
  void aRemovedMinorityReturnsSoonAfterTheRepair() {
    forSeeds(
        Times.FAST,
        5,
        mesh -> {
          mesh.cutBetween(peers(0, 3), peers(3, 5));
          mesh.run(40_000);
          mesh.mend();
          mesh.run(8_000);
          mesh.assertOnlyWritable(peers(0, 5));
        });
  }

  @Test
  void peersThatStallForSecondsStayInTheCluster() {
    forSeeds(
        Times.FAST,
        5,
        mesh -> {
          for (PeerId busy : peers(0, 5)) {
            mesh.pause(busy, 4_000);
            mesh.run(6_000);
          }
          mesh.assertOnlyWritable(peers(0, 5));
          assertEquals(0, replacedSystems(mesh, 5));
        });
  }

  @Test
  void peersWhoseRemotingIsBusyKeepWriting() {
    forSeeds(
        Times.FAST,
        5,
        mesh -> {
          peers(0, 3).forEach(busy -> mesh.keepBusy(busy, 4_000));
          for (int step = 0; step < 60; step++) {
            mesh.run(100);
            mesh.assertOnlyWritable(peers(0, 5));
          }
        });
  }

  private static int replacedSystems(MajoritySimulation mesh, int count) {
    return IntStream.range(0, count).map(index -> mesh.peer(index).replaced).sum();
  }

  @Test
  void equalHalvesAreReadOnly() {
    forSeeds(
        Times.FAST,
        4,
        mesh -> {
          mesh.cutBetween(peers(0, 2), peers(2, 4));
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(List.of());
          mesh.mend();
          mesh.run(SETTLED);
          mesh.assertOnlyWritable(peers(0, 4));
        });
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT,3", "DEFAULT,5", "FAST,3", "FAST,4", "FAST,5"})
  void aMajorityKeepsWritingThroughRandomFaults(Times times, int count) {
    Seeds.run(4 * SEEDS, seed -> runRandomFaults(seed, times.profile(), count));
  }

  @Test
  void aPeerThatLossesHaveGradedWorstComesBack() {
    Seeds.run(List.of(116L), seed -> runRandomFaults(seed, Profile.FAST, 3));
  }

  /** In these seeds, a peer's pause ends after the removal of a member that is back was due. */
  @Test
  void aPeerThatWakesUpRemovesNobodyForOldReports() {
    Seeds.run(List.of(29L, 417L, 479L), seed -> runRandomFaults(seed, Profile.FAST, 3));
  }

  private static long runRandomFaults(long seed, Profile profile, int count) {
    MajoritySimulation mesh = new MajoritySimulation(seed, profile, count, 0);
    SeededRandom draws = new SeededRandom(seed + 1_000);
    mesh.setFaults(draws.below(10), draws.below(3));
    mesh.startAll(10_000);
    for (int fault = 0; fault < 12; fault++) {
      injectFault(mesh, draws, count, profile.timeoutMillis());
      mesh.run(draws.between(0, 4 * profile.timeoutMillis()));
    }
    mesh.setFaults(0, 0);
    mesh.mend();
    peers(0, count).forEach(mesh::start);
    mesh.run(2 * SETTLED + 3 * profile.timeoutMillis());
    mesh.assertOnlyWritable(peers(0, count));
    return mesh.trace();
  }

  private static void injectFault(
      MajoritySimulation mesh, SeededRandom draws, int count, long timeout) {
    PeerId one = peer(draws.below(count));
    PeerId other = peer(draws.below(count));
    switch (draws.below(7)) {
      case 0 -> mesh.crash(one);
      case 1 -> mesh.pause(one, draws.between(timeout, 3 * timeout));
      case 2 -> mesh.cut(one, other);
      case 3 -> mesh.cutBetween(List.of(one), List.of(other));
      case 4 -> mesh.cutBetween(peers(0, count / 2), peers(count / 2, count));
      case 5 -> mesh.mend();
      default -> peers(0, count).forEach(mesh::start);
    }
  }
}
