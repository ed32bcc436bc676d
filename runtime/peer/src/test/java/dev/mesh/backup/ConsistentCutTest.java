package dev.mesh.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client writes to random groups, each write after the answer to the one before. So a cut is
 * consistent exactly if it has the first n writes, for some n.
 */
class ConsistentCutTest {
  private static final int GROUPS = 4;

  private static final class BusyMesh implements ConsistentCut.Steps {
    final Random random;
    final int lostHoldsPercent;
    final List<Integer> writes = new ArrayList<>(); // the group of each
    final long[] copied = new long[GROUPS];
    final boolean[] isHeld = new boolean[GROUPS];
    int underWay;
    Duration lastHold;

    BusyMesh(long seed, int lostHoldsPercent) {
      this.random = new Random(seed);
      this.lostHoldsPercent = lostHoldsPercent;
    }

    long indexAfterSomeWrites(int group) {
      int next = random.nextInt(GROUPS);
      if (random.nextInt(3) == 0 && (!isHeld[next] || underWay-- > 0)) {
        writes.add(next);
      }
      return Collections.frequency(writes, group);
    }

    @Override
    public CompletionStage<List<Manifest.Group>> readIndexes() {
      return CompletableFuture.completedStage(
          IntStream.range(0, GROUPS)
              .mapToObj(it -> new Manifest.Group(it, "", indexAfterSomeWrites(it), "a"))
              .toList());
    }

    /** Copies each group at some index from the planned one on, as a stored state may be newer. */
    @Override
    public CompletionStage<?> checkpoint(List<Manifest.Group> groups) {
      for (Manifest.Group group : groups) {
        copied[group.number()] =
            random.nextLong(group.index(), indexAfterSomeWrites(group.number()) + 1);
      }
      return CompletableFuture.completedStage(null);
    }

    @Override
    public void hold(Duration limit) {
      lastHold = limit;
      underWay = random.nextInt(4);
      for (int group = 0; group < GROUPS; group++) {
        isHeld[group] = !limit.isZero() && random.nextInt(100) >= lostHoldsPercent;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 30, 100})
  void aCutHasAllWritesUpToOneAndNoLaterOne(int lostHoldsPercent) {
    int refused = 0;
    for (long seed = 0; seed < 300; seed++) {
      BusyMesh mesh = new BusyMesh(seed, lostHoldsPercent);
      if (new ConsistentCut(mesh).make().toCompletableFuture().join().isEmpty()) {
        refused++;
      } else {
        List<Integer> first = mesh.writes.subList(0, (int) LongStream.of(mesh.copied).sum());
        for (int group = 0; group < GROUPS; group++) {
          assertEquals(Collections.frequency(first, group), mesh.copied[group], "seed " + seed);
        }
      }
      assertEquals(Duration.ZERO, mesh.lastHold, "seed " + seed);
    }
    assertTrue(refused <= lostHoldsPercent * 2, refused + " cuts were refused");
    assertTrue(refused > 0 || lostHoldsPercent < 100, "no seed has used up the attempts");
  }
}
