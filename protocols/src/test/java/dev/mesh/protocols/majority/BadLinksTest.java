package dev.mesh.protocols.majority;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.Network.Shape;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@link MajoritySimulation} with links that are long, narrow or lossy. The bad peers have the
 * lowest ids, which win a tie.
 */
@Tag("lane2")
class BadLinksTest {
  private static final int SEEDS = 3;
  private static final long DELAY_MILLIS = 35;
  private static final Shape LONG = new Shape(DELAY_MILLIS, 0, 0);
  private static final Shape LOSSY = new Shape(DELAY_MILLIS, 0, 40);

  private static List<PeerId> peers(int from, int to) {
    return IntStream.range(from, to).mapToObj(index -> new PeerId("p" + index)).toList();
  }

  /** Runs a scenario on a settled mesh with long links. All peers must return after the repair. */
  private static void forSeeds(
      boolean isFast, int count, BiConsumer<MajoritySimulation, SeededRandom> scenario) {
    Seeds.run(
        SEEDS,
        seed -> {
          Profile profile = isFast ? Profile.FAST : Profile.DEFAULT;
          MajoritySimulation mesh = new MajoritySimulation(seed, profile, count, 0);
          mesh.shapeBetween(peers(0, count), peers(0, count), LONG);
          mesh.startAll(3_000);
          mesh.run(30_000);
          mesh.assertOnlyWritable(peers(0, count));
          mesh.protectSoundMajority();
          scenario.accept(mesh, new SeededRandom(seed + 1_000));
          mesh.mend();
          mesh.run(60_000);
          mesh.assertOnlyWritable(peers(0, count));
          return mesh.trace();
        });
  }

  @ParameterizedTest
  @CsvSource({"40,0", "0,8000"})
  void twoSoundPeersKeepWritingBesideABadOne(int lossPercent, long bytesPerSecond) {
    soundPeersKeepWritingBesideBadOnes(false, 3, 1, lossPercent, bytesPerSecond);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "true,3,1,40,0",
    "true,3,1,0,8000",
    "false,3,1,25,0",
    "false,3,1,70,0",
    "false,5,2,40,0",
    "true,5,2,40,8000"
  })
  void soundPeersKeepWritingBesideBadOnes(
      boolean isFast, int count, int bad, int lossPercent, long bytesPerSecond) {
    Shape shape = new Shape(DELAY_MILLIS, bytesPerSecond, lossPercent);
    forSeeds(
        isFast,
        count,
        (mesh, draws) -> {
          mesh.shapeBetween(peers(0, bad), peers(0, count), shape);
          mesh.run(180_000);
        });
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"false,3", "true,3", "false,4", "false,5"})
  void aSoundMajorityKeepsWritingBesideRandomBadLinks(boolean isFast, int count) {
    forSeeds(
        isFast,
        count,
        (mesh, draws) -> {
          List<PeerId> others = new ArrayList<>(peers(0, count));
          PeerId bad = others.remove(draws.below(count));
          for (PeerId other : others) {
            boolean isOutgoingBad = draws.chance(50);
            mesh.shape(bad, other, drawShape(draws, isOutgoingBad || draws.chance(50)));
            mesh.shape(other, bad, drawShape(draws, !isOutgoingBad || draws.chance(50)));
          }
          mesh.run(180_000);
        });
  }

  private static Shape drawShape(SeededRandom draws, boolean isBad) {
    boolean isNarrow = isBad && draws.chance(40);
    boolean isLossy = isBad && (!isNarrow || draws.chance(50));
    return new Shape(
        draws.between(0, 450),
        isNarrow ? draws.between(4_000, 16_000) : 0,
        isLossy ? (int) draws.between(30, 60) : 0);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"false", "true"})
  void oneLossyLinkHarmsOnlyOneOfItsEnds(boolean isFast) {
    forSeeds(
        isFast,
        3,
        (mesh, draws) -> {
          mesh.shapeBetween(peers(0, 1), peers(1, 2), LOSSY);
          mesh.run(180_000);
        });
  }

  @Test
  void aDistantPeerKeepsWriting() {
    forSeeds(
        false,
        3,
        (mesh, draws) -> {
          mesh.shapeBetween(peers(0, 1), peers(1, 3), new Shape(450, 0, 0));
          for (int second = 0; second < 180; second++) {
            mesh.run(1_000);
            mesh.assertOnlyWritable(peers(0, 3));
          }
        });
  }

  @Test
  void aLossyPeerStaysOutUntilItIsNeeded() {
    forSeeds(
        false,
        3,
        (mesh, draws) -> {
          Shape narrow = new Shape(DELAY_MILLIS, 8_000, 20);
          mesh.shapeBetween(peers(0, 1), peers(1, 3), narrow);
          mesh.run(60_000);
          mesh.shapeBetween(peers(0, 1), peers(1, 3), new Shape(DELAY_MILLIS, 0, 90));
          mesh.run(30_000);
          mesh.shapeBetween(peers(0, 1), peers(1, 3), narrow);
          for (int second = 0; second < 120; second++) {
            mesh.run(1_000);
            mesh.assertOnlyWritable(peers(1, 3));
          }
          mesh.crash(mesh.peer(2).id);
          mesh.shapeBetween(peers(0, 1), peers(1, 2), new Shape(DELAY_MILLIS, 0, 25));
          boolean writes = false;
          for (int second = 0; second < 300 && !writes; second++) {
            mesh.run(1_000);
            writes = mesh.peer(0).mayWrite() && mesh.peer(1).mayWrite();
          }
          assertTrue(writes, () -> "p0 and p1 are the only majority" + mesh.describe());
          mesh.start(mesh.peer(2).id);
        });
  }
}
