package dev.mesh.pekko;

import static dev.mesh.testing.Patience.SOON;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.pekko.ManualBlocks.Greet;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.pattern.StatusReply;

/** A cluster of one peer, and of one member that is no peer and hosts all entities. */
final class Application implements AutoCloseable {
  final Mesh mesh;
  final ActorSystem<Void> system;
  final ActorSystem<Void> host;
  final ActorRef<ShardingEnvelope<Greet>> region;

  /** The tasks whose messages have come over the network. */
  final Set<String> remoteTasks = ConcurrentHashMap.newKeySet();

  private final Set<String> seenTasks = ConcurrentHashMap.newKeySet();
  private final AtomicInteger names = new AtomicInteger();

  Application(Path folder) {
    system = start(folder.resolve("peer"), "mesh-peer");
    host = start(folder.resolve("host"), "greeters");
    Join join = Join.create(Cluster.get(system).selfMember().address());
    Cluster.get(system).manager().tell(join);
    mesh = join(Mesh.get(system).ready());
    Cluster.get(host).manager().tell(join);
    var entity =
        Entity.of(EntityTypeKey.create(Greet.class, "greeter"), it -> worker())
            .withRole("greeters");
    ClusterSharding.get(host).init(entity);
    region = ClusterSharding.get(system).init(entity);
  }

  private static ActorSystem<Void> start(Path folder, String role) {
    String settings =
        """
        mesh.manage-cluster = off
        pekko.actor.allow-java-serialization = off
        pekko.cluster {
          roles = [%s]
          jmx.enabled = off
          gossip-interval = 100ms
          leader-actions-interval = 100ms
          sharding.retry-interval = 200ms
          failure-detector.acceptable-heartbeat-pause = 2m
        }
        """
            .formatted(role);
    return MeshOfOne.start(folder, settings + ManualBlocks.SETTINGS).system();
  }

  /** Greets, but refuses the name "bad", and fails the first attempt for the name "flaky". */
  Behavior<Greet> worker() {
    return Behaviors.receiveMessage(it -> {
      if (it.replyTo().path().address().hasGlobalScope()) {
        remoteTasks.add(it.taskId());
      }
      boolean isFirst = seenTasks.add(it.taskId());
      if (isFirst && it.name().equals("bad")) {
        it.replyTo().tell(StatusReply.error("a bad name"));
      } else if (isFirst && it.name().equals("flaky")) {
        it.replyTo().tell(StatusReply.error(new IllegalStateException("not now")));
      } else {
        it.replyTo().tell(StatusReply.success("hello " + it.name()));
      }
      return Behaviors.same();
    });
  }

  <T> ActorRef<T> spawn(Behavior<T> behavior) {
    return system.systemActorOf(behavior, "test-" + names.incrementAndGet(), Props.empty());
  }

  static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().copy().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  @Override
  public void close() {
    for (ActorSystem<Void> it : List.of(host, system)) {
      it.terminate();
      join(it.getWhenTerminated());
    }
  }
}
