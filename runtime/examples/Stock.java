// A Pekko application that needs no database, queue or lock server. Each run orders three items,
// and the journal remembers the earlier runs. After a build:
//   MESH_LOG_DIR=/tmp java -Dlogback.configurationFile=config/logback.xml \
//     -cp 'runtime/cli/target/*' runtime/examples/Stock.java /tmp/stock
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.lock.Lease;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

public class Stock {
  static final Duration TIMEOUT = Duration.ofMinutes(1);
  static final Config SETTINGS =
      ConfigFactory.parseString(
          """
      pekko.actor.provider = cluster
      pekko.actor.serialization-bindings { "Stock$Message" = jackson-cbor }
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
      pekko.persistence.journal.plugin = mesh.persistence.replicated.journal
      mesh { manage-cluster = on, expect = 1 }
      """);

  static final Kind<Integer, Integer> ORDER = Kind.job("order", Integer.class, Integer.class);

  interface Message {}

  record Delivered(String order, int items) implements Message {}

  record Book(Delivered delivery, ActorRef<Integer> replyTo) implements Message {}

  /**
   * A persistent actor that stores the item count under the order's idempotency key, so a job that
   * runs twice counts once.
   */
  static class Shelf extends EventSourcedBehavior<Book, Delivered, Map<String, Integer>> {
    Shelf() {
      super(PersistenceId.of("Shelf", "main"));
    }

    @Override
    public Map<String, Integer> emptyState() {
      return new HashMap<>();
    }

    @Override
    public CommandHandler<Book, Delivered, Map<String, Integer>> commandHandler() {
      return (orders, book) ->
          Effect()
              .persist(book.delivery())
              .thenReply(book.replyTo(), after -> after.values().stream().reduce(0, Integer::sum));
    }

    @Override
    public EventHandler<Map<String, Integer>, Delivered> eventHandler() {
      return (orders, delivered) -> {
        orders.put(delivered.order(), delivered.items());
        return orders;
      };
    }
  }

  public static void main(String[] args) {
    Thread.currentThread()
        .setContextClassLoader(Stock.class.getClassLoader()); // needed when run from source
    Config own = ConfigFactory.parseMap(Map.of("mesh.data-dir", args[0])).withFallback(SETTINGS);
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "stock", ConfigFactory.load(own));
    Mesh mesh = join(Mesh.get(system).ready());
    ActorRef<Book> shelf =
        ClusterSingleton.get(system).init(SingletonActor.of(new Shelf(), "shelf"));

    // The job's handler, which may run at any peer.
    mesh.workflows()
        .handleJob(
            ORDER,
            (items, job) -> {
              Delivered delivery = new Delivered(job.idempotencyKey(), items);
              return join(
                  AskPattern.<Book, Integer>ask(
                      shelf, replyTo -> new Book(delivery, replyTo), TIMEOUT, system.scheduler()));
            });

    // The lock: only one peer orders at a time.
    try (Lease lease = join(mesh.lock("ordering").acquire(TIMEOUT))) {
      int items = mesh.workflows().start(ORDER.task(3)).result();
      System.out.println(items + " items are in stock; the lock's token was " + lease.token());
    } finally {
      system.terminate();
    }
  }

  static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
