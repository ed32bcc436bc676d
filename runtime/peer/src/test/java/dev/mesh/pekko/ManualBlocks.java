package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The blocks of the manual's page on actors. {@link ActorsAndStreamsTest} runs and compares them.
 */
final class ManualBlocks {
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final Kind<String, String> GREET = Kind.workflow("greet", String.class, String.class);

  record Greet(String name, String taskId, ActorRef<StatusReply<String>> replyTo) {}

  static Behavior<Greet> greeter() {
    return Behaviors.receiveMessage(it -> {
      it.replyTo().tell(StatusReply.success("hello " + it.name()));
      return Behaviors.same();
    });
  }

  static final String SETTINGS =
      """
      pekko.actor.serialization-bindings { "com.example.Greet" = jackson-cbor }
      """
          .replace("com.example.Greet", Greet.class.getName());

  private ManualBlocks() {}

  static void actor(Mesh mesh, ActorSystem<?> system, ActorRef<Greet> greeter) {
    mesh.workflows()
        .handle(
            GREET,
            ActorWorkers.actor(
                system,
                greeter,
                TIMEOUT,
                (name, task, replyTo) -> new Greet(name, task.id(), replyTo)));
  }

  static void entity(Mesh mesh, ActorSystem<?> system) {
    var key = EntityTypeKey.create(Greet.class, "greeter");
    var region =
        ClusterSharding.get(system).init(Entity.of(key, it -> greeter()).withRole("greeters"));
    mesh.workflows()
        .handle(
            GREET,
            ActorWorkers.entity(
                system,
                region,
                name -> name,
                TIMEOUT,
                (name, task, replyTo) -> new Greet(name, task.id(), replyTo)));
  }

  static CompletionStage<TaskOutcome<String>> ask(ActorSystem<?> system) {
    ActorRef<MeshActor.Command> peer = MeshActor.get(system).ref();
    CompletionStage<String> stored =
        AskPattern.askWithStatus(
            peer,
            replyTo -> new MeshActor.Submit(GREET.task("Ada"), replyTo),
            TIMEOUT,
            system.scheduler());
    CompletionStage<TaskOutcome<String>> outcome =
        stored.thenCompose(id ->
            AskPattern.askWithStatus(
                peer,
                replyTo -> new MeshActor.Await<>(GREET, id, TIMEOUT, replyTo),
                TIMEOUT.multipliedBy(2),
                system.scheduler()));
    return outcome;
  }

  static Behavior<MeshEvents.Batch> subscriber(
      ActorRef<MeshEvent> audit, ActorRef<StatusReply<Done>> started) {
    return Behaviors.setup(context -> {
      var peer = MeshActor.get(context.getSystem()).ref();
      peer.tell(new MeshActor.Subscribe(context.getSelf(), started));
      return Behaviors.receiveMessage(batch -> {
        batch.events().forEach(audit::tell);
        peer.tell(new MeshActor.Acknowledge(context.getSelf()));
        return Behaviors.same();
      });
    });
  }

  static CompletionStage<List<TaskOutcome<String>>> flow(Mesh mesh, ActorSystem<?> system) {
    CompletionStage<List<TaskOutcome<String>>> outcomes =
        Source.from(List.of("Ada", "Grace"))
            .map(GREET::task)
            .via(MeshStreams.outcomes(mesh, 16))
            .runWith(Sink.seq(), system);
    return outcomes;
  }
}
