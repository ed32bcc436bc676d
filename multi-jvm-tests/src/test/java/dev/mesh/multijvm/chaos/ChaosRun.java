package dev.mesh.multijvm.chaos;

import static org.awaitility.Awaitility.await;

import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.history.HistoryReader;
import dev.mesh.multijvm.history.HistoryRecorder;
import dev.mesh.multijvm.history.LinearizabilityChecker;
import dev.mesh.multijvm.history.Operation;
import dev.mesh.multijvm.history.Verdict;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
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
  private static final Path HISTORIES = Path.of("target", "histories");
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * Longer than an election, so that most calls are answered; shorter than the peers' own
   * time-outs.
   */
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);

  private static final int CLIENTS = 8;
  private static final int KEYS = 3;
  private static final Duration PAUSE = Duration.ofMillis(10);

  /**
   * The shortest time for a fault, and for the load after its repair. It is longer than an
   * election.
   */
  private static final Duration MIN_DURATION = Duration.ofSeconds(2);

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
    Path file = HISTORIES.resolve(namespace + ".jsonl");
    Leaders leaders = new Leaders(mesh, namespace);
    MemoryLoad.Shape shape = new MemoryLoad.Shape(CLIENTS, KEYS, PAUSE, rounds);
    try (HistoryRecorder recorder = HistoryRecorder.in(file);
        MemoryHttp http = new MemoryHttp(namespace, CLIENT_TIMEOUT);
        MemoryLoad load = MemoryLoad.start(http, recorder, addresses, shape)) {
      awaitProgress(load, leaders.all());
      for (Fault fault : faults) {
        int leader = leaders.await(leaders.all(), Leaders.NONE);
        Fault.Injected injected = fault.inject(leader);
        note(recorder, injected.description());
        if (injected.leaderLost()) {
          leaders.await(injected.healthy(), leader);
        }
        awaitProgress(load, injected.healthy());
        injected.repair().run();
        note(recorder, "repaired: " + injected.description());
        awaitProgress(load, leaders.all());
      }
      load.stop();
      readAll(http, recorder, load.keys());
    }
    check(file);
  }

  private static void note(HistoryRecorder recorder, String text) {
    LOG.info(text);
    recorder.note(text);
  }

  /** Waits until each of these peers has accepted some more writes. */
  private static void awaitProgress(MemoryLoad load, List<Integer> peers) {
    long[] before = peers.stream().mapToLong(load::written).toArray();
    await("writes through the peers " + peers)
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(MIN_DURATION)
        .pollInterval(POLL_INTERVAL)
        .failFast(load::check)
        .until(
            () ->
                IntStream.range(0, before.length)
                    .allMatch(i -> load.written(peers.get(i)) >= before[i] + WRITES_PER_CHECK));
  }

  /** Reads every key through every peer, and repeats each read until it succeeds. */
  private void readAll(MemoryHttp http, HistoryRecorder recorder, List<String> keys) {
    for (int peer = 0; peer < addresses.size(); peer++) {
      PeerAddress address = addresses.get(peer);
      int client = CLIENTS + peer;
      for (String key : keys) {
        await("a read through " + mesh.peer(peer).name())
            .atMost(TestPeer.TIMEOUT)
            .pollInterval(POLL_INTERVAL)
            .until(() -> read(http, recorder, client, address, key));
      }
    }
  }

  private static boolean read(
      MemoryHttp http, HistoryRecorder recorder, int client, PeerAddress address, String key) {
    Call call = new Call.Get(key);
    long number = recorder.called(client, address.base().getAuthority(), call);
    Answer answer = http.send(address, call);
    recorder.answered(number, answer);
    return answer instanceof Answer.Found || answer instanceof Answer.Absent;
  }

  private static void check(Path file) {
    List<Operation> history = HistoryReader.read(file);
    long unknown = history.stream().filter(Operation::isUnknown).count();
    long failed = history.stream().filter(o -> o.answer() instanceof Answer.Failed).count();
    Verdict verdict = LinearizabilityChecker.forMemory().check(history);
    LOG.info(
        "{}: {} operations, {} failed, {} with an unknown outcome: {}",
        file,
        history.size(),
        failed,
        unknown,
        verdict);
    if (!(verdict instanceof Verdict.Linearizable)) {
      throw new AssertionError(file + ":\n" + verdict);
    }
  }
}
