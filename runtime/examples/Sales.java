// A projection without a database: it keeps its result and its offset in the mesh's shared memory.
// Each run sells three items, and the projection reads only the new events. After a build:
//   MESH_LOG_DIR=/tmp java -Dlogback.configurationFile=config/logback.xml \
//     -cp 'runtime/cli/target/*' runtime/examples/Sales.java /tmp/sales
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.memory.Memory;
import dev.mesh.memory.TypedMemory;
import dev.mesh.memory.TypedMemory.Versioned;
import dev.mesh.persistence.replicated.ReplicatedReadJournal;
import dev.mesh.persistence.replicated.SliceOffset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

public class Sales {
  static final Duration TIMEOUT = Duration.ofMinutes(1);
  static final Config SETTINGS =
      ConfigFactory.parseString(
          """
      pekko.actor.provider = cluster
      pekko.actor.serialization-bindings { "Sales$Message" = jackson-cbor }
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
      pekko.persistence.journal.plugin = mesh.persistence.replicated.journal
      mesh { manage-cluster = on, expect = 1 }
      """);

  interface Message {}

  record Sold(String article, int items) implements Message {}

  record Sell(Sold sale, ActorRef<Integer> replyTo) implements Message {}

  /** A persistent actor that tags its events, and replies with the number of items sold so far. */
  static class Till extends EventSourcedBehavior<Sell, Sold, Integer> {
    Till() {
      super(PersistenceId.of("Till", "main"));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Sell, Sold, Integer> commandHandler() {
      return (items, sell) -> Effect().persist(sell.sale()).thenReply(sell.replyTo(), all -> all);
    }

    @Override
    public EventHandler<Integer, Sold> eventHandler() {
      return (items, sold) -> items + sold.items();
    }

    @Override
    public Set<String> tagsFor(Sold sold) {
      return Set.of("sales");
    }
  }

  record Total(int items, String offset) {}

  /** Emits the stored total, and then each new total. After a failure it reads the total again. */
  static Source<Total, ?> project(ReplicatedReadJournal journal, TypedMemory<Total> totals) {
    Versioned<Total> none = new Versioned<>(new Total(0, ""), Memory.ABSENT);
    return RestartSource.withBackoff(
        RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2),
        () ->
            Source.completionStage(totals.get("sales"))
                .map(found -> found.orElse(none))
                .flatMapConcat(
                    stored ->
                        journal
                            .eventsByTag("sales", SliceOffset.parse(stored.value().offset()))
                            .groupedWithin(500, Duration.ofMillis(100))
                            .scanAsync(stored, (before, events) -> add(totals, before, events)))
                .map(Versioned::value));
  }

  /** Stores the total and its offset in one write, unless another peer was faster. */
  static CompletionStage<Versioned<Total>> add(
      TypedMemory<Total> totals, Versioned<Total> before, List<EventEnvelope> events) {
    int items = events.stream().mapToInt(it -> ((Sold) it.event()).items()).sum();
    String offset = events.get(events.size() - 1).offset().toString();
    Total after = new Total(before.value().items() + items, offset);
    return totals
        .compareAndSet("sales", before.version(), after)
        .thenApply(version -> new Versioned<>(after, version));
  }

  public static void main(String[] args) {
    Thread.currentThread()
        .setContextClassLoader(Sales.class.getClassLoader()); // needed when run from source
    Config own = ConfigFactory.parseMap(Map.of("mesh.data-dir", args[0])).withFallback(SETTINGS);
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "sales", ConfigFactory.load(own));
    try {
      Mesh mesh = join(Mesh.get(system).ready());
      ReplicatedReadJournal journal =
          PersistenceQuery.get(system)
              .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER);
      ActorRef<Sell> till =
          ClusterSingleton.get(system).init(SingletonActor.of(new Till(), "till"));
      int sold =
          join(
              AskPattern.<Sell, Integer>ask(
                  till, to -> new Sell(new Sold("tea", 3), to), TIMEOUT, system.scheduler()));

      // An application lets the projection run. This program ends when the total has caught up.
      Total total =
          join(
              project(journal, mesh.memory("totals", Total.class))
                  .filter(it -> it.items() >= sold)
                  .runWith(Sink.head(), system));
      System.out.println(total.items() + " items are sold, up to the offset " + total.offset());
    } finally {
      system.terminate();
    }
  }

  static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
