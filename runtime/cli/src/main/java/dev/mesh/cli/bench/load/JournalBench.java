package dev.mesh.cli.bench.load;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.persistence.store.StoreSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures the local journal under load from persistent actors. Each actor persists its next events
 * as soon as the last ones are acknowledged. The methods block; they are meant for the command
 * line.
 */
public final class JournalBench {
  private JournalBench() {}

  /**
   * The load to generate.
   *
   * @param actors the number of persistent actors, each with one write under way
   * @param payloadBytes size of an event
   */
  public record Load(int actors, int payloadBytes, Duration duration) {}

  /** The acknowledged events of a measurement, and its number of fdatasync calls. */
  public record Result(Counted counted, long syncs) {}

  /**
   * Runs the benchmark on a store in {@code dir}, which must not be in use, and leaves the events
   * there.
   *
   * @throws StoreException if the store cannot be opened
   * @throws java.util.concurrent.CompletionException if a write fails
   */
  public static Result run(Path dir, Load load) {
    Config config = ConfigFactory.load();
    try (Store store = Store.open(dir, StoreSettings.of(config))) {
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "mesh-bench", config);
      try {
        StoreExtension.get(system).use(store);
        return measure(system, store, load);
      } finally {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  private static Result measure(ActorSystem<Void> system, Store store, Load load) {
    List<ActorRef<BenchWorker.Command>> workers = recovered(system, load);
    Store.Stats before = store.stats();
    Histogram nanos = new ConcurrentHistogram(Latencies.SIGNIFICANT_DIGITS);
    long begin = System.nanoTime();
    List<CompletableFuture<Void>> running = new ArrayList<>();
    for (ActorRef<BenchWorker.Command> worker : workers) {
      CompletableFuture<Void> ended = new CompletableFuture<>();
      worker.tell(new BenchWorker.Start(begin + load.duration().toNanos(), nanos, ended));
      running.add(ended);
    }
    running.forEach(CompletableFuture::join);
    double seconds = (System.nanoTime() - begin) / 1e9;
    Counted counted = new Counted(nanos.getTotalCount(), 0, 0, seconds, Latencies.of(nanos));
    return new Result(counted, store.stats().since(before).syncs());
  }

  private static List<ActorRef<BenchWorker.Command>> recovered(
      ActorSystem<Void> system, Load load) {
    String run = Long.toHexString(System.nanoTime());
    List<CompletableFuture<ActorRef<BenchWorker.Command>>> recovering = new ArrayList<>();
    for (int i = 0; i < load.actors(); i++) {
      CompletableFuture<ActorRef<BenchWorker.Command>> recovered = new CompletableFuture<>();
      String id = "bench-" + run + "-" + i;
      system.systemActorOf(BenchWorker.create(id, load, recovered), id, Props.empty());
      recovering.add(recovered);
    }
    return recovering.stream().map(CompletableFuture::join).toList();
  }
}
