package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.replicated.ReplicatedReadJournal;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;

/**
 * Follows a tag from peer to peer while each peer is killed once. The offset is a durable state.
 */
@Tag("long")
class JournalQueriesIT {
  private static final int WRITERS = 20;

  /** Persists one event, and stops. */
  private static final class Writer
      extends EventSourcedBehavior<ActorRef<Integer>, String, Integer> {
    Writer(int number) {
      super(PersistenceId.of("Writer", Integer.toString(number * 37)));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, String, Integer> commandHandler() {
      return (count, replyTo) ->
          Effect().persist("event").thenStop().thenReply(replyTo, after -> after);
    }

    @Override
    public EventHandler<Integer, String> eventHandler() {
      return (count, event) -> count + 1;
    }

    @Override
    public Set<String> tagsFor(String event) {
      return Set.of("all");
    }
  }

  @MeshTest(
      mode = MeshTest.Mode.ONE_JVM,
      settings =
          """
          mesh.replication.groups = 4
          pekko.persistence.journal.plugin = mesh.persistence.replicated.journal
          """)
  void noEventIsSkippedOrRepeatedWhenLeadersChangeAndClocksGoBack(MeshCluster cluster) {
    List<EventEnvelope> seen = new ArrayList<>();
    for (int round = 0; round < 3; round++) {
      cluster.kill(round);
      cluster.awaitHealthy();
      ActorSystem<?> writer = cluster.mesh((round + 1) % 3).system();
      ReplicatedLogExtension.get(writer)
          .useClock(InstantSource.offset(InstantSource.system(), Duration.ofDays(-round)));
      write(writer, round);
      seen.addAll(
          readOn(cluster.mesh((round + 2) % 3).system(), round < 2 ? WRITERS / 2 : 3 * WRITERS));
      cluster.restart(round);
      cluster.awaitHealthy();
    }
    Map<String, List<Long>> byWriter =
        seen.stream()
            .collect(
                Collectors.groupingBy(
                    EventEnvelope::persistenceId,
                    Collectors.mapping(EventEnvelope::sequenceNr, Collectors.toList())));
    assertEquals(Collections.nCopies(WRITERS, List.of(1L, 2L, 3L)), List.copyOf(byWriter.values()));
  }

  private static void write(ActorSystem<?> system, int round) {
    for (int i = 0; i < WRITERS; i++) {
      ActorRef<ActorRef<Integer>> writer =
          system.systemActorOf(new Writer(i), "writer-" + round + "-" + i, Props.empty());
      result(
          AskPattern.<ActorRef<Integer>, Integer>ask(
              writer, replyTo -> replyTo, SOON, system.scheduler()));
    }
  }

  /** Reads at most {@code limit} events after the stored offset, and stores the new offset. */
  private static List<EventEnvelope> readOn(ActorSystem<?> system, int limit) {
    @SuppressWarnings("unchecked") // a class literal has no type arguments
    DurableStateUpdateStore<Offset> offsets =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(
                DurableStateUpdateStore.class, "mesh.persistence.replicated.state");
    GetObjectResult<Offset> stored = result(offsets.getObject("reader"));
    List<EventEnvelope> events =
        result(
            PersistenceQuery.get(system)
                .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER)
                .currentEventsByTag("all", stored.value().orElse(Offset.noOffset()))
                .take(limit)
                .runWith(Sink.seq(), system));
    Offset last = events.get(events.size() - 1).offset();
    result(offsets.upsertObject("reader", stored.revision() + 1, last, ""));
    return events;
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }
}
