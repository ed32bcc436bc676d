package dev.mesh;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.operator.Operator;
import dev.mesh.peer.Peer;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every call ends when the actor system terminates, whatever an application calls then. */
class EndedMeshTest {
  private static final int LATER_CALLS = 50;

  @TempDir Path folder;

  /** A call and its name. The name shows which call got no answer. */
  private record Made(String name, CompletionStage<?> answer) {}

  private final Map<String, Function<Mesh, CompletionStage<?>>> offered = new TreeMap<>();
  private final Queue<Made> made = new ConcurrentLinkedQueue<>();

  @Test
  void everyCallEndsWhenTheActorSystemTerminates() {
    offer();
    for (int seed = 1; seed <= 2; seed++) {
      ActorSystem<Void> system =
          ActorSystem.create(Behaviors.empty(), "app", MeshOfOne.config(folder));
      Mesh mesh = Mesh.get(system);
      mesh.ready().toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
      mesh.tasks().handle("never", context -> new CompletableFuture<>());
      List<CompletableFuture<Void>> callers = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        SplittableRandom random = new SplittableRandom(10L * seed + i);
        callers.add(CompletableFuture.runAsync(() -> callUntilTheEnd(mesh, random)));
      }
      int calls = made.size() + new SplittableRandom(seed).nextInt(1000);
      await().until(() -> made.size() >= calls);
      system.terminate();
      callers.forEach(CompletableFuture::join);
      assertEquals(List.of(), unanswered());
    }
  }

  private void offer() {
    offered.put("ready", Mesh::ready);
    offered.put("failed", Mesh::failed);
    offered.put("mustBeReplaced", Mesh::mustBeReplaced);
    offered.put("put", mesh -> memory(mesh).put("key", new byte[10]));
    offered.put("get", mesh -> memory(mesh).get("key"));
    offered.put("delete", mesh -> memory(mesh).delete("key"));
    offered.put("usage", mesh -> memory(mesh).usage());
    offered.put(
        "list", mesh -> memory(mesh).list(new Listing.Query("", "", 10, Consistency.LINEARIZABLE)));
    offered.put("publish", mesh -> mesh.gossip().publish("key", new byte[10]));
    offered.put("submit", mesh -> mesh.tasks().submit(Task.of("never")));
    offered.put("enqueue", mesh -> mesh.tasks().enqueue(Task.of("echo")));
    offered.put(
        "tasks", mesh -> mesh.tasks().list(new Tasks.Query(Optional.empty(), 1, Optional.empty())));
    offered.put("overview", mesh -> groups(mesh).overview());
    offered.put("transfer", mesh -> new Operator(mesh.system()).transfer("1", mesh.self().value()));
  }

  private static GroupOperations groups(Mesh mesh) {
    return Peer.get(mesh.system()).lifecycle().operatorServices().orElseThrow().groups();
  }

  private static Memory memory(Mesh mesh) {
    return mesh.memory("space");
  }

  private void callUntilTheEnd(Mesh mesh, SplittableRandom random) {
    List<String> names = List.copyOf(offered.keySet());
    CompletableFuture<?> ended = mesh.system().getWhenTerminated().toCompletableFuture();
    for (int later = 0; later < LATER_CALLS; later += ended.isDone() ? 1 : 0) {
      String name = names.get(random.nextInt(names.size()));
      CompletableFuture<?> answer = call(mesh, name).toCompletableFuture();
      made.add(new Made(name, answer));
      // Wait briefly, so that only a few hundred calls are open and the peer is not overloaded.
      answer
          .handle((done, failure) -> null)
          .completeOnTimeout(null, 5, TimeUnit.MILLISECONDS)
          .join();
    }
  }

  private CompletionStage<?> call(Mesh mesh, String name) {
    try {
      return offered.get(name).apply(mesh);
    } catch (RuntimeException e) {
      throw new IllegalStateException(name + " threw instead of failing its stage", e);
    }
  }

  private List<String> unanswered() {
    long deadline = System.nanoTime() + Duration.ofSeconds(90).toNanos();
    List<String> unanswered = new ArrayList<>();
    for (Made call; (call = made.poll()) != null; ) {
      try {
        call.answer()
            .handle((answer, failure) -> true)
            .toCompletableFuture()
            .get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (Exception late) {
        unanswered.add(call.name());
      }
    }
    return unanswered;
  }

  @Test
  void aWatchEndsWhenThePeersActorSystemTerminates() {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "app", MeshOfOne.config(folder));
    ActorSystem<Void> reader =
        ActorSystem.create(Behaviors.empty(), "reader", ConfigFactory.load());
    try {
      Mesh mesh = Mesh.get(system);
      mesh.ready().toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
      CompletableFuture<Void> begun = new CompletableFuture<>();
      CompletableFuture<?> watch =
          memory(mesh)
              .watch("")
              .runWith(
                  Sink.foreach(change -> begun.complete(null)),
                  SystemMaterializer.get(reader).materializer())
              .toCompletableFuture();
      begun.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
      system.terminate();
      watch.handle((done, failure) -> null).orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
    } finally {
      reader.terminate();
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
