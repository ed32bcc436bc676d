package dev.mesh.multijvm.chaos;

import dev.mesh.multijvm.history.Answer;
import dev.mesh.multijvm.history.Call;
import dev.mesh.multijvm.history.HistoryRecorder;
import dev.mesh.testkit.PeerAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * Concurrent clients that get, put, compare-and-set and delete a few keys, each with one call at a
 * time, until they are stopped. A client changes its peer after a failed call, and sometimes at
 * random. All calls and answers are recorded in a history. Thread-safe.
 */
public final class MemoryLoad implements AutoCloseable {
  /** The average number of successful calls before a client changes its peer. */
  private static final int CALLS_PER_PEER = 10;

  private final MemoryHttp http;
  private final HistoryRecorder recorder;
  private final List<PeerAddress> peers;
  private final Shape shape;
  private final ExecutorService threads;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final AtomicLongArray written;
  private final CompletableFuture<Void> ended;

  /**
   * The parameters of the load.
   *
   * @param pause the time between an answer and the client's next call
   * @param seed the seed for the choice of calls and peers
   */
  public record Shape(int clients, int keys, Duration pause, long seed) {}

  private MemoryLoad(
      MemoryHttp http, HistoryRecorder recorder, List<PeerAddress> peers, Shape shape) {
    this.http = http;
    this.recorder = recorder;
    this.peers = List.copyOf(peers);
    this.shape = shape;
    this.threads = Executors.newFixedThreadPool(shape.clients());
    this.written = new AtomicLongArray(peers.size());
    this.ended =
        CompletableFuture.allOf(
            IntStream.range(0, shape.clients())
                .mapToObj(id -> CompletableFuture.runAsync(new Client(id), threads))
                .toArray(CompletableFuture<?>[]::new));
  }

  /** Starts the clients. */
  public static MemoryLoad start(
      MemoryHttp http, HistoryRecorder recorder, List<PeerAddress> peers, Shape shape) {
    return new MemoryLoad(http, recorder, peers, shape);
  }

  /** Returns the keys that the clients use. */
  public List<String> keys() {
    return IntStream.range(0, shape.keys()).mapToObj(i -> "k" + i).toList();
  }

  /** Returns the number of acknowledged writes through a peer, by its index from 0. */
  public long written(int peer) {
    return written.get(peer);
  }

  /** Throws the failure of a client, if any has failed. */
  public void check() {
    if (ended.isCompletedExceptionally()) {
      ended.join();
    }
  }

  /** Stops the clients, and waits for their current calls. */
  public void stop() {
    stopped.countDown();
    ended.join();
  }

  /** Stops the clients, and ignores their failures. */
  @Override
  public void close() {
    stopped.countDown();
    ended.handle((done, failure) -> failure).join();
    threads.shutdown();
  }

  /**
   * One client. It writes each value only once, and expects the latest version that it has seen.
   */
  private final class Client implements Runnable {
    private final int id;
    private final Random random;
    private final Map<String, Long> versions = new HashMap<>();
    private long values;
    private int peer;

    Client(int id) {
      this.id = id;
      this.random = new Random(shape.seed() * 1_000 + id);
      this.peer = random.nextInt(peers.size());
    }

    @Override
    public void run() {
      try {
        while (!stopped.await(shape.pause().toNanos(), TimeUnit.NANOSECONDS)) {
          callOnce();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void callOnce() {
      Call call = randomCall();
      long number = recorder.called(id, peers.get(peer).base().getAuthority(), call);
      Answer answer = http.send(peers.get(peer), call);
      recorder.answered(number, answer);
      updateVersion(call.key(), answer);
      if (answer instanceof Answer.Written) {
        written.incrementAndGet(peer);
      }
      boolean unserved = answer instanceof Answer.Failed || answer instanceof Answer.Unknown;
      if (unserved || random.nextInt(CALLS_PER_PEER) == 0) {
        peer = random.nextInt(peers.size());
      }
    }

    private Call randomCall() {
      String key = "k" + random.nextInt(shape.keys());
      int kind = random.nextInt(100);
      if (kind < 40) {
        return new Call.Get(key);
      }
      if (kind < 65) {
        return new Call.Put(key, nextValue());
      }
      if (kind < 95) {
        return new Call.CompareAndSet(key, versions.getOrDefault(key, Call.ABSENT), nextValue());
      }
      return new Call.Delete(key);
    }

    private String nextValue() {
      return id + "-" + ++values;
    }

    private void updateVersion(String key, Answer answer) {
      if (answer instanceof Answer.Found found) {
        versions.put(key, found.version());
      } else if (answer instanceof Answer.Written written) {
        versions.put(key, written.version());
      } else if (answer instanceof Answer.Absent || answer instanceof Answer.Deleted) {
        versions.put(key, Call.ABSENT);
      }
    }
  }
}
