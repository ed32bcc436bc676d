package dev.mesh.persistence.replicated;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.journal.LocalLog.Fault;
import java.io.NotSerializableException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.EffectBuilder;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicatedStateStoreTest {
  private static final String PLUGIN = "mesh.persistence.replicated.state";
  private static final Config CONFIG =
      ConfigFactory.parseString(
          """
          pekko.loglevel = OFF
          pekko.persistence.journal.plugin = "mesh.persistence.replicated.journal"
          pekko.persistence.state.plugin = "mesh.persistence.replicated.state"
          mesh.replication.groups = 2
          """);

  private static ActorTestKit kit;
  private static TwoGroups groups;

  @BeforeAll
  static void start(@TempDir Path folder) {
    kit = ActorTestKit.create(CONFIG.withFallback(ConfigFactory.load()));
    groups = new TwoGroups(folder);
    ReplicatedLogExtension.get(kit.system()).register(groups);
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
    groups.close();
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  @SuppressWarnings("unchecked") // a class literal has no type arguments
  private final ReplicatedStateStore<Object> store =
      DurableStateStoreRegistry.get(kit.system())
          .getDurableStateStoreFor(ReplicatedStateStore.class, PLUGIN);

  private final TestProbe<Integer> probe = kit.createTestProbe();

  /** Adds an amount. The amount 0 deletes the state. */
  private record Add(int amount, ActorRef<Integer> replyTo) {}

  private static final class Counter extends DurableStateBehavior<Add, Integer> {
    Counter(String id) {
      super(PersistenceId.of("Counter", id));
    }

    /** Returns Scala's effect, because Pekko's Java API has none that deletes. */
    @SuppressWarnings("unchecked")
    private static EffectBuilder<Integer> delete() {
      return (EffectBuilder<Integer>)
          org.apache.pekko.persistence.typed.state.scaladsl.Effect$.MODULE$.<Integer>delete();
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Add, Integer> commandHandler() {
      return (count, add) ->
          (add.amount() == 0 ? delete() : Effect().persist(count + add.amount()))
              .thenReply(add.replyTo(), after -> after);
    }
  }

  private int add(ActorRef<Add> counter, int amount) {
    counter.tell(new Add(amount, probe.getRef()));
    return probe.receiveMessage();
  }

  private static Throwable failure(CompletionStage<?> stage) {
    return assertThrows(CompletionException.class, () -> result(stage)).getCause();
  }

  private static <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), kit.system()));
  }

  private static String describe(DurableStateChange<Object> change) {
    return change instanceof UpdatedDurableState<Object> it
        ? "%s@%d=%s".formatted(it.persistenceId(), it.revision(), it.value())
        : "%s@%d deleted"
            .formatted(change.persistenceId(), ((DeletedDurableState<Object>) change).revision());
  }

  private static List<String> sorted(Source<DurableStateChange<Object>, ?> changes) {
    return all(changes).stream().map(ReplicatedStateStoreTest::describe).sorted().toList();
  }

  @Test
  void anActorRecoversItsStateAlsoAfterADeletion() {
    assertEquals(2, add(kit.spawn(new Counter("a")), 2));
    ActorRef<Add> second = kit.spawn(new Counter("a"));
    assertEquals(5, add(second, 3));
    assertEquals(0, add(second, 0));
    assertEquals(1, add(second, 1));
    assertEquals(0, add(second, 0));
    assertEquals(7, add(kit.spawn(new Counter("a")), 7));
    assertEquals(new GetObjectResult<>(Optional.of(7), 6), result(store.getObject("Counter|a")));
  }

  @Test
  void theSecondOfTwoWritersStopsAndAReaderDisturbsNeither() {
    ActorRef<Add> stale = kit.spawn(new Counter("b"));
    add(stale, 1);
    ActorRef<Add> newer = kit.spawn(new Counter("b"));
    add(newer, 10);
    stale.tell(new Add(100, probe.getRef()));
    probe.expectTerminated(stale);
    assertEquals(Optional.of(11), result(store.getObject("Counter|b")).value());
    assertEquals(12, add(newer, 1));
  }

  @Test
  void acceptsOnlyTheNextRevision() {
    assertEquals(new GetObjectResult<>(Optional.empty(), 0), result(store.getObject("next")));
    result(store.upsertObject("next", 1, "one", ""));
    for (long wrong : new long[] {0, 1, 3}) {
      assertInstanceOf(
          JournalRefusedException.class, failure(store.upsertObject("next", wrong, "one", "")));
      assertInstanceOf(DeleteRevisionException.class, failure(store.deleteObject("next", wrong)));
    }
    assertEquals(new GetObjectResult<>(Optional.of("one"), 1), result(store.getObject("next")));
    result(store.deleteObject("next"));
    assertEquals(new GetObjectResult<>(Optional.empty(), 2), result(store.getObject("next")));
  }

  @Test
  void aWriteWithAnUnknownOutcomeIsAppliedOnce() {
    groups.logOf("lost").next(Fault.ANSWER_LOST, Fault.REQUEST_LOST, Fault.TWICE);
    result(store.upsertObject("lost", 1, "one", ""));
    assertEquals(new GetObjectResult<>(Optional.of("one"), 1), result(store.getObject("lost")));
  }

  @Test
  void refusesWhatItCannotStore() {
    assertInstanceOf(
        NotSerializableException.class, failure(store.upsertObject("bad", 1, new Object(), "")));
    assertTrue(
        failure(store.upsertObject("bad", 1, new byte[1 << 20], ""))
            .getMessage()
            .contains("max-command-bytes"));
    assertTrue(
        failure(store.upsertObject("bad", 1, "one", "x".repeat(65_536)))
            .getMessage()
            .contains("too long"));
    assertEquals(0, result(store.getObject("bad")).revision());
  }

  @Test
  void queriesReturnTheLastChangeOfEachState() {
    for (String id : List.of("Lamp|a", "Lamp|bb", "Lamp|c")) {
      result(store.upsertObject(id, 1, "off", "lamps"));
    }
    Offset seen = all(store.currentChanges("lamps", Offset.noOffset())).get(2).offset();
    result(store.upsertObject("Lamp|a", 2, "dim", "lamps"));
    result(store.upsertObject("Lamp|a", 3, "on", "lamps"));
    result(store.deleteObject("Lamp|bb", 2));

    List<String> later = List.of("Lamp|a@3=on", "Lamp|bb@2 deleted");
    assertEquals(later, sorted(store.changes("lamps", seen).take(2)));
    assertEquals(later, sorted(store.changesBySlices("Lamp", 0, 1023, seen).take(2)));
    int slice = store.sliceForPersistenceId("Lamp|c");
    assertEquals(
        List.of("Lamp|c@1=off"),
        sorted(store.currentChangesBySlices("Lamp", slice, slice, Offset.noOffset())));
  }

  @Test
  void aStateAndAnEventSourcedActorCanHaveTheSameNames() {
    TestProbe<List<String>> lines = kit.createTestProbe();
    ActorRef<Notebook.Command> notebook = kit.spawn(Notebook.create("same"));
    result(store.upsertObject("same", 1, "state", "shared"));
    notebook.tell(new Notebook.Write(List.of("shared"), lines.getRef()));
    lines.expectMessage(List.of("shared"));

    ReplicatedReadJournal journal =
        PersistenceQuery.get(kit.system())
            .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER);
    assertEquals(List.of("same"), all(journal.currentPersistenceIds()));
    assertEquals(1, all(journal.currentEventsByTag("shared", Offset.noOffset())).size());
    assertEquals(1, all(journal.currentEventsBySlices("", 0, 1023, Offset.noOffset())).size());
    assertEquals(
        List.of("same@1=state"), sorted(store.currentChanges("shared", Offset.noOffset())));
  }
}
