package dev.mesh.multijvm;

import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.lock.Lease;
import dev.mesh.persistence.serialization.CborEvent;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.Task;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.RecipientRef;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/** The application of {@link ApplicationWitnessIT}. Each of its routes uses one feature. */
public final class WitnessedShop {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final EntityTypeKey<Count> CARTS = EntityTypeKey.create(Count.class, "Cart");

  record Count(ActorRef<Integer> replyTo) implements CborEvent {}

  record Counted(int by) implements CborEvent {}

  private WitnessedShop() {}

  public static void main(String[] args) throws Exception {
    Config config = ConfigFactory.load(ConfigFactory.parseFile(new File(args[0])));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
    Mesh mesh = Mesh.get(system).ready().toCompletableFuture().get();
    mesh.tasks().handle("echo", task -> CompletableFuture.completedStage(task.payload()));
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(CARTS, context -> new Counter("cart-" + context.getEntityId())));
    ActorRef<Count> till =
        ClusterSingleton.get(system).init(SingletonActor.of(new Counter("till"), "Till"));
    CompletionStage<Replicated> machine = mesh.replicate("echo", Echo::new);

    HttpServer http =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), config.getInt("shop.port")), 0);
    route(
        http,
        "/task",
        () -> mesh.tasks().submit(Task.of("echo", "hello")).thenApply(it -> it.as(String.class)));
    route(http, "/memory", () -> mesh.memory("shop", String.class).put("key", "value"));
    route(http, "/lock", () -> mesh.lock("door").acquire(TIMEOUT).thenCompose(Lease::release));
    route(http, "/entity", () -> count(sharding.entityRefFor(CARTS, "1"), system));
    route(http, "/singleton", () -> count(till, system));
    route(http, "/machine", () -> machine.thenCompose(it -> it.propose(Bytes.utf8("hello"))));
    http.start();
  }

  private static CompletionStage<Integer> count(
      RecipientRef<Count> counter, ActorSystem<?> system) {
    return AskPattern.ask(counter, Count::new, TIMEOUT, system.scheduler());
  }

  private static void route(HttpServer http, String path, Callable<CompletionStage<?>> call) {
    http.createContext(
        path,
        exchange -> {
          int status = 200;
          Object answer;
          try {
            answer = call.call().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
          } catch (Exception e) {
            status = 503;
            answer = e;
          }
          try (exchange) {
            exchange.sendResponseHeaders(status, 0);
            exchange
                .getResponseBody()
                .write(String.valueOf(answer).getBytes(StandardCharsets.UTF_8));
          }
        });
  }

  /** Counts its commands in the journal. */
  private static final class Counter extends EventSourcedBehavior<Count, Counted, Integer> {
    Counter(String id) {
      // Nothing else starts a singleton again whose recovery has found no majority.
      super(
          PersistenceId.ofUniqueId(id),
          SupervisorStrategy.restartWithBackoff(
              Duration.ofMillis(200), Duration.ofSeconds(2), 0.2));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Count, Counted, Integer> commandHandler() {
      return (sum, count) ->
          Effect().persist(new Counted(1)).thenReply(count.replyTo(), after -> after);
    }

    @Override
    public EventHandler<Integer, Counted> eventHandler() {
      return (sum, counted) -> sum + counted.by();
    }
  }

  private static final class Echo implements ReplicatedMachine {
    @Override
    public Bytes apply(Bytes command) {
      return command;
    }

    @Override
    public Bytes query(Bytes query) {
      return query;
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {}

    @Override
    public void readSnapshot(InputStream in) throws IOException {}
  }
}
