package dev.mesh.multijvm.locks;

import static org.apache.pekko.http.javadsl.server.Directives.complete;
import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.onSuccess;
import static org.apache.pekko.http.javadsl.server.Directives.path;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.protocols.locks.LockView;
import java.io.File;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * An application with a singleton and a sharded entity, both guarded by the mesh's lease: {@code
 * Guarded FILE}.
 *
 * <ul>
 *   <li>{@code GET /running} wakes the entity, and returns which of the two run in this process;
 *   <li>{@code GET /leases} returns the leases that this process holds.
 * </ul>
 */
final class Guarded {
  private static final EntityTypeKey<String> ENTITY = EntityTypeKey.create(String.class, "entity");

  private final Mesh mesh;
  private final ClusterSharding sharding;
  private final Set<String> running = ConcurrentHashMap.newKeySet();

  private Guarded(ActorSystem<Void> system) {
    ClusterSingleton.get(system).init(SingletonActor.of(tracked("singleton"), "clerk"));
    this.sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(ENTITY, context -> tracked("entity")));
    this.mesh = Mesh.get(system);
  }

  public static void main(String[] args) {
    Config config =
        ConfigFactory.load(
            ConfigFactory.parseFile(new File(args[0]))
                .withFallback(ConfigFactory.parseResources("guarded.conf")));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "guarded", config);
    Http.get(system)
        .newServerAt("127.0.0.1", config.getInt("guarded.port"))
        .bind(new Guarded(system).route());
  }

  private Behavior<String> tracked(String name) {
    return Behaviors.setup(context -> {
      running.add(name);
      return Behaviors.receive(String.class)
          .onAnyMessage(message -> Behaviors.same())
          .onSignal(
              PostStop.class,
              stop -> {
                running.remove(name);
                return Behaviors.same();
              })
          .build();
    });
  }

  private Route route() {
    return concat(
        path("running", () -> complete(running())),
        path("leases", () -> onSuccess(mesh.locks().list(), locks -> complete(heldHere(locks)))));
  }

  private String running() {
    sharding.entityRefFor(ENTITY, "one").tell("wake up");
    return running.toString();
  }

  private String heldHere(List<LockView> locks) {
    return locks.stream()
        .filter(lock -> lock.owners().containsValue(mesh.self().value()))
        .map(LockView::name)
        .toList()
        .toString();
  }
}
