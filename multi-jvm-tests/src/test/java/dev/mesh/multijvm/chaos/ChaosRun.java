package dev.mesh.multijvm.chaos;

import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerProcess;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs clients of the shared memory while one fault after another affects its leaders. During a
 * fault, the healthy peers must accept writes. After the fault is repaired, all peers must accept
 * writes, and then the next fault follows. At the end, all keys are read through every peer, and
 * the history of all calls and answers must be linearizable. Used by one thread.
 */
final class ChaosRun {
  private static final Logger LOG = LoggerFactory.getLogger(ChaosRun.class);

  /**
   * Longer than an election, so that most calls are answered; shorter than the peers' own
   * time-outs.
   */
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);

  private static final int CLIENTS = 8;
  private static final int KEYS = 3;
  private static final Duration PAUSE = Duration.ofMillis(10);

  /** The number of writes that a peer must accept to count as working. */
  private static final int WRITES_PER_CHECK = 8;

  private final String name;
  private final TestMesh mesh;
  private final List<PeerAddress> addresses;
  private int rounds;

  /**
   * @param name the prefix of the files with the histories
   * @param mesh the mesh, whose peers are all healthy
   */
  ChaosRun(String name, TestMesh mesh) {
    this.name = name;
    this.mesh = mesh;
    this.addresses = mesh.peers().stream().map(PeerProcess::address).toList();
  }

  /**
   * Injects all faults in this order, and repeats this until {@code minDuration} has passed.
   *
   * @throws AssertionError if a history is not linearizable or cannot be decided, or if a healthy
   *     peer does not work
   */
  void run(List<Fault> faults, Duration minDuration) {
    long end = System.nanoTime() + minDuration.toNanos();
    do {
      round(faults);
    } while (System.nanoTime() < end);
  }

  private void round(List<Fault> faults) {
    String namespace = name + "-" + ++rounds;
    Leaders leaders = new Leaders(mesh, namespace);
    MemoryLoad.Shape shape = new MemoryLoad.Shape(CLIENTS, KEYS, PAUSE, rounds);
    try (MemoryRound round = new MemoryRound(namespace, addresses, shape, CLIENT_TIMEOUT)) {
      round.awaitWrites(leaders.all(), WRITES_PER_CHECK);
      for (Fault fault : faults) {
        int leader = leaders.await(leaders.all(), Leaders.NONE);
        Fault.Injected injected = fault.inject(leader);
        note(round, injected.description());
        if (injected.leaderLost()) {
          leaders.await(injected.healthy(), leader);
        }
        round.awaitWrites(injected.healthy(), WRITES_PER_CHECK);
        injected.repair().run();
        note(round, "repaired: " + injected.description());
        round.awaitWrites(leaders.all(), WRITES_PER_CHECK);
      }
      LOG.info("{}: {}", namespace, round.check(addresses));
    }
  }

  private static void note(MemoryRound round, String text) {
    LOG.info(text);
    round.note(text);
  }
}
