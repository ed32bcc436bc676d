package dev.mesh.multijvm.judge;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMesh;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Generator;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.stages.Kits;
import dev.mesh.multijvm.judge.stages.Peers;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Plays drawn programs in all dialects, in the kits and at a peer. {@code -Dmesh.sim.first=N} and
 * {@code -Dmesh.sim.seeds=N} choose other seeds, and {@code -Dmesh.sim.seed=N} plays only one.
 */
@Tag("lane2")
class JudgeIT {
  private static final Long ONLY = Long.getLong("mesh.sim.seed");
  private static final long FIRST = ONLY == null ? Long.getLong("mesh.sim.first", 0) : ONLY;
  private static final long SEEDS =
      ONLY == null ? Long.getLong("mesh.sim.seeds", 100L * Languages.SEED_FACTOR) : 1;

  /** One seed in this many also plays at the peer. */
  private static final int PEER_SHARE = 10;

  private static final int PLAYS_AT_ONCE = 12;
  private static final long MAX_SEARCHED_SEEDS = 3_000_000;

  private final Judge judge = new Judge();

  @BeforeAll
  static void findLanguages() throws Exception {
    Languages.assumeExactPython();
    Languages.buildTypeScript();
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void drawnProgramsKeepTheRules(MeshCluster cluster) throws Exception {
    try (Kits kits = new Kits();
        Peers peer = new Peers(RemoteMesh.at(cluster.urls()), cluster.urls(), false)) {
      List<Runnable> atPeer = new ArrayList<>();
      for (long next = FIRST; next < FIRST + SEEDS; next++) {
        long seed = next;
        Node program = Generator.draw(seed);
        for (Dialect dialect : Dialect.values()) {
          if (Kits.canPlay(program, dialect)) {
            judge.play(kits, seed, dialect);
          }
          if ((seed - FIRST) % PEER_SHARE == 0) {
            atPeer.add(() -> judge.play(peer, seed, dialect));
          }
        }
      }
      runAtOnce(atPeer);
      if (ONLY == null) {
        reachMissingPairs(kits, peer);
      }
    } finally {
      System.out.println(judge.coverage + "\n" + judge);
    }
    assertTrue(judge.failures().isEmpty(), () -> String.join("\n\n", judge.failures()));
  }

  /**
   * Plays those later seeds that reach missing pairs. Java's kit, the fastest, tries each first.
   */
  private void reachMissingPairs(Kits kits, Peers peer) throws Exception {
    for (long next = FIRST + SEEDS; !judge.coverage.isWhole(); next++) {
      assertTrue(next < FIRST + SEEDS + MAX_SEARCHED_SEEDS, "no seed reaches the missing pairs");
      if (Generator.hasPolicies(next)) {
        continue; // their plays take longer, and reach no other pairs
      }

      long seed = next;
      Node program = Generator.draw(seed);
      if (gainers(program, program.tree()).isEmpty() || Generator.isLarge(program)) {
        continue;
      }
      Log log = judge.play(kits, seed, Dialect.JAVA);
      List<Node> reached =
          log.lastRuns().stream().flatMap(it -> Coverage.reachedBy(log, it)).toList();
      List<Runnable> atPeer = new ArrayList<>();
      for (Dialect dialect : gainers(program, reached)) {
        if (Kits.canPlay(program, dialect)) {
          judge.play(kits, seed, dialect);
        } else {
          atPeer.add(() -> judge.play(peer, seed, dialect));
        }
      }
      runAtOnce(atPeer);
    }
  }

  /** Returns the dialects that miss one of these nodes. The peer gets only what no kit can do. */
  private List<Dialect> gainers(Node program, List<Node> nodes) {
    return Arrays.stream(Dialect.values())
        .filter(dialect ->
            judge.coverage.missingIn(nodes, dialect).stream()
                .anyMatch(it ->
                    Kits.canPlay(program, dialect)
                        || (it.call() == Call.RESULT_OF && isQuick(program))))
        .toList();
  }

  private static boolean isQuick(Node program) {
    return Collections.disjoint(
        program.words(), List.of("timeout", "vote", "expires", "deadline", "dialect"));
  }

  private static void runAtOnce(List<Runnable> plays) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(PLAYS_AT_ONCE);
    try {
      for (Future<?> play : threads.invokeAll(plays.stream().map(Executors::callable).toList())) {
        play.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void shrunkProgramsFailOnlyAsTheirFilesSay() {
    List<String> wrong = new ArrayList<>();
    try (Kits kits = new Kits()) {
      for (Finding finding : Finding.ALL) {
        List<String> failing = new ArrayList<>();
        for (Dialect dialect : Dialect.values()) {
          if (finding.isFor(dialect)) {
            Log log = kits.play(finding.program(), dialect);
            Finding.unexpectedIn(log).forEach(it -> wrong.add(finding.name() + ": " + it));
            if (log.breaches().stream().anyMatch(it -> finding.explains(log, it))) {
              failing.add(dialect.word());
            }
          }
        }
        if (!failing.equals(finding.kits())) {
          wrong.add(finding.name() + " fails in the kits " + failing);
        }
      }
    }
    assertTrue(wrong.isEmpty(), () -> String.join("\n", wrong));
  }
}
