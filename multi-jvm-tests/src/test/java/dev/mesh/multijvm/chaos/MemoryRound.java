package dev.mesh.multijvm.chaos;

import static org.awaitility.Awaitility.await;

import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.history.HistoryReader;
import dev.mesh.multijvm.history.HistoryRecorder;
import dev.mesh.multijvm.history.LinearizabilityChecker;
import dev.mesh.multijvm.history.Operation;
import dev.mesh.multijvm.history.Verdict;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The clients of one namespace of the shared memory, and the history of their calls. The history is
 * a file in {@code target/histories}. Used by one thread.
 */
public final class MemoryRound implements AutoCloseable {
  private static final Path HISTORIES = Path.of("target", "histories");
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** The shortest wait for writes. It is longer than an election. */
  private static final Duration MIN_WAIT = Duration.ofSeconds(2);

  private final Path file;
  private final int reader;
  private final HistoryRecorder recorder;
  private final MemoryHttp http;
  private final MemoryLoad load;

  /** The numbers of all operations, of the failed ones, and of those with an unknown outcome. */
  public record Counts(long operations, long failed, long unknown) {}

  /**
   * Starts the clients.
   *
   * @param timeout the time for which a client waits for an answer
   */
  public MemoryRound(
      String namespace, List<PeerAddress> peers, MemoryLoad.Shape shape, Duration timeout) {
    this.file = HISTORIES.resolve(namespace + ".jsonl");
    this.reader = shape.clients();
    this.recorder = HistoryRecorder.in(file);
    this.http = new MemoryHttp(namespace, timeout);
    this.load = MemoryLoad.start(http, recorder, peers, shape);
  }

  /** Writes a note into the history. */
  public void note(String text) {
    recorder.note(text);
  }

  /** Waits until each of these peers has accepted this number of further writes. */
  public void awaitWrites(List<Integer> peers, int writes) {
    long[] before = peers.stream().mapToLong(load::written).toArray();
    await("writes through the peers " + peers)
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(MIN_WAIT)
        .pollInterval(POLL_INTERVAL)
        .failFast(load::check)
        .until(() ->
            IntStream.range(0, before.length)
                .allMatch(i -> load.written(peers.get(i)) >= before[i] + writes));
  }

  /**
   * Stops the clients, reads every key through each of these peers, and checks the history. A later
   * call adds its reads to the same history.
   *
   * @throws AssertionError if the history is not linearizable or cannot be decided
   */
  public Counts check(List<PeerAddress> peers) {
    load.stop();
    for (PeerAddress peer : peers) {
      for (String key : load.keys()) {
        await("a read through " + peer.base())
            .atMost(TestPeer.TIMEOUT)
            .pollDelay(Duration.ZERO)
            .pollInterval(POLL_INTERVAL)
            .until(() -> read(peer, key));
      }
    }
    List<Operation> history = HistoryReader.read(file);
    Verdict verdict = LinearizabilityChecker.forMemory().check(history);
    if (!(verdict instanceof Verdict.Linearizable)) {
      throw new AssertionError(file + ":\n" + verdict);
    }
    return new Counts(
        history.size(),
        history.stream().filter(operation -> operation.answer() instanceof Answer.Failed).count(),
        history.stream().filter(Operation::isUnknown).count());
  }

  private boolean read(PeerAddress peer, String key) {
    Call call = new Call.Get(key);
    long number = recorder.called(reader, peer.base().getAuthority(), call);
    Answer answer = http.send(peer, call);
    recorder.answered(number, answer);
    return answer instanceof Answer.Found || answer instanceof Answer.Absent;
  }

  @Override
  public void close() {
    try (recorder;
        http) {
      load.close();
    }
  }
}
