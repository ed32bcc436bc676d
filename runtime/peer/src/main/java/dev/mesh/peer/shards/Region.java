package dev.mesh.peer.shards;

import static org.apache.pekko.actor.ActorRef.noSender;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.ShardingMessageExtractor;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/**
 * This peer's shard region of one {@link EntityType}: the set-up of Cluster Sharding. The settings
 * are in {@code mesh-sharding.conf}; an application's own settings for sharding have no effect.
 */
final class Region<M> {
  /** The optional role that marks the peers in a cluster that has other members, too. */
  static final String PEER_ROLE = "mesh-peer";

  /** Keeps the mesh's type names apart from those of an application. */
  private static final String PREFIX = "dev.mesh.";

  private static final Duration SHORT_HAND_OVER = Duration.ofMillis(100);

  /** For a cluster with a removal margin, which would delay the next coordinator. */
  private static final Duration LONG_HAND_OVER = Duration.ofSeconds(1);

  private static final long STOP_CHECK_MILLIS = 100;

  private final ActorSystem<?> system;
  private final ActorRef actor;

  private Region(ActorSystem<?> system, ActorRef actor) {
    this.system = system;
    this.actor = actor;
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseClusterExiting(),
            "mesh-limits-hand-over",
            this::limitHandOver);
  }

  /**
   * Starts the region. Blocks until Pekko has created its actors; empty if the system stops first.
   */
  static <M> Optional<Region<M>> start(
      ActorSystem<?> system,
      EntityType<M> type,
      IntFunction<Behavior<M>> behavior,
      HomeAllocation allocation) {
    Entity<M, ShardingEnvelope<M>> entity =
        Entity.of(
                EntityTypeKey.create(type.messages(), PREFIX + type.name()),
                context -> behavior.apply(Integer.parseInt(context.getEntityId())))
            .withMessageExtractor(new ShardForEachEntity<M>())
            .withSettings(settings(system))
            .withAllocationStrategy(allocation);
    return unlessStopping(system, () -> Adapter.toClassic(ClusterSharding.get(system).init(entity)))
        .map(actor -> new Region<>(system, actor));
  }

  /**
   * Waits for a call on another thread. Once the cluster has shut down, Pekko's {@code init} blocks
   * until its creation time-out, and an actor that waits for it keeps the system from ending.
   */
  static <T> Optional<T> unlessStopping(ActorSystem<?> system, Supplier<T> call) {
    if (isStopping(system)) {
      return Optional.empty();
    }
    CompletableFuture<T> result = CompletableFuture.supplyAsync(call, Region::runAsDaemon);
    Optional<T> started = Optional.empty();
    while (started.isEmpty() && !isStopping(system)) {
      started =
          result
              .thenApply(Optional::of)
              .completeOnTimeout(Optional.empty(), STOP_CHECK_MILLIS, TimeUnit.MILLISECONDS)
              .join();
    }
    return started;
  }

  /** A system may also be terminated without a coordinated shutdown, and no callback tells that. */
  private static boolean isStopping(ActorSystem<?> system) {
    return ((ExtendedActorSystem) system.classicSystem()).isTerminating()
        || CoordinatedShutdown.get(system).getShutdownReason().isPresent();
  }

  private static void runAsDaemon(Runnable work) {
    Thread thread = new Thread(work, "mesh-region-start");
    thread.setDaemon(true);
    thread.start();
  }

  /**
   * Returns the role of the members that take part. Without {@link #PEER_ROLE}, that is the role of
   * the data centre, which Pekko gives to every member. Pekko starts one replicator for each role,
   * with the settings of the first type. So a type without any role could take the durable storage
   * away from an application's remembered entities.
   */
  static String role(Cluster cluster) {
    return cluster.getSelfRoles().contains(PEER_ROLE)
        ? PEER_ROLE
        : "dc-" + cluster.selfDataCenter();
  }

  private static ClusterShardingSettings settings(ActorSystem<?> system) {
    ClassLoader loader = Region.class.getClassLoader();
    Config config =
        ConfigFactory.parseResources(loader, "mesh-sharding.conf")
            .withFallback(
                ConfigFactory.defaultReference(loader).getConfig("pekko.cluster.sharding"));
    return ClusterShardingSettings.fromConfig(config).withRole(role(Cluster.get(system)));
  }

  void tell(int number, M message) {
    actor.tell(new ShardingEnvelope<>(Integer.toString(number), message), noSender());
  }

  /** Starts an entity, and has its shard allocated first if need be. */
  void wake(int number, ActorRef replyTo) {
    actor.tell(new ShardRegion.StartEntity(Integer.toString(number)), replyTo);
  }

  /** Stops the region without a hand-off. The coordinator then allocates its shards elsewhere. */
  void stop() {
    actor.tell(PoisonPill.getInstance(), noSender());
  }

  /**
   * Bounds the hand-over of the coordinator, which takes many seconds if the next member stops at
   * the same time. Without a hand-over, the next coordinator starts when this member is removed.
   * Pekko's own tasks in this phase need an answer from the coordinator's manager first.
   */
  private CompletionStage<Done> limitHandOver() {
    Cluster cluster = Cluster.get(system);
    boolean isWorthWaiting =
        cluster.downingProvider().downRemovalMargin().toMillis() > 0
            && cluster.state().members().size() > 1;
    system
        .scheduler()
        .scheduleOnce(
            isWorthWaiting ? LONG_HAND_OVER : SHORT_HAND_OVER,
            this::stopCoordinator,
            system.executionContext());
    return CompletableFuture.completedStage(Done.getInstance());
  }

  private void stopCoordinator() {
    system
        .classicSystem()
        .actorSelection(actor.path().parent().child(actor.path().name() + "Coordinator"))
        .tell(PoisonPill.getInstance(), noSender());
  }

  private static final class ShardForEachEntity<M>
      extends ShardingMessageExtractor<ShardingEnvelope<M>, M> {
    @Override
    public String entityId(ShardingEnvelope<M> envelope) {
      return envelope.entityId();
    }

    @Override
    public String shardId(String entityId) {
      return entityId;
    }

    @Override
    public M unwrapMessage(ShardingEnvelope<M> envelope) {
      return envelope.message();
    }
  }
}
