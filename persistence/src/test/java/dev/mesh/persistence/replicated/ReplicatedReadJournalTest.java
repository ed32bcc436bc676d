package dev.mesh.persistence.replicated;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queries a journal whose events are held by two groups. */
class ReplicatedReadJournalTest {
  private static final Config CONFIG =
      ConfigFactory.parseString(
          """
          pekko.loglevel = ERROR
          pekko.persistence.journal.plugin = "mesh.persistence.replicated.journal"
          pekko.persistence.snapshot-store.plugin = "mesh.persistence.replicated.snapshot-store"
          mesh.replication.groups = 2
          """);

  /** So small that each query needs many pages. */
  private static final int PAGE_BYTES = 1024;

  private static final int IDS_PER_PAGE = 2;

  private static final List<String> IDS =
      IntStream.range(0, 6).mapToObj(i -> "Notebook|n-" + i).toList();

  @TempDir Path folder;

  private final ActorTestKit kit = ActorTestKit.create(CONFIG.withFallback(ConfigFactory.load()));
  private final TestProbe<List<String>> probe = kit.createTestProbe();
  private final ReplicatedReadJournal journal =
      new ReplicatedReadJournal(
          Adapter.toClassic(kit.system()), Duration.ofMillis(100), PAGE_BYTES, IDS_PER_PAGE);
  private TwoGroups groups;

  @BeforeEach
  void start() {
    groups = new TwoGroups(folder);
    ReplicatedLogExtension.get(kit.system()).register(groups);
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
    groups.close();
  }

  private void write(ActorRef<Notebook.Command> to, String... lines) {
    to.tell(new Notebook.Write(List.of(lines), probe.getRef()));
    probe.receiveMessage();
  }

  /** Writes three lines to each notebook, in turn. */
  private Map<String, ActorRef<Notebook.Command>> writeAll() {
    Map<String, ActorRef<Notebook.Command>> notebooks =
        IDS.stream().collect(Collectors.toMap(id -> id, id -> kit.spawn(Notebook.create(id))));
    IDS.forEach(id -> write(notebooks.get(id), id + " 1", id + " 2"));
    IDS.forEach(id -> write(notebooks.get(id), id + " 3"));
    return notebooks;
  }

  private <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), kit.system()));
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static String text(EventEnvelope envelope) {
    return ((Notebook.Line) envelope.event()).text();
  }

  private static List<String> texts(List<EventEnvelope> envelopes) {
    return envelopes.stream().map(ReplicatedReadJournalTest::text).toList();
  }

  @Test
  void returnsTheCurrentEventsOfAnActorInOrder() {
    writeAll();
    String id = IDS.get(3);
    List<EventEnvelope> events = all(journal.currentEventsByPersistenceId(id, 0, Long.MAX_VALUE));
    assertEquals(List.of(id + " 1", id + " 2", id + " 3"), texts(events));
    assertEquals(Offset.sequence(3), events.get(2).offset());
    assertEquals(List.of(id + " 2"), texts(all(journal.currentEventsByPersistenceId(id, 2, 2))));
    assertEquals(List.of(), all(journal.currentEventsByPersistenceId("nobody", 0, Long.MAX_VALUE)));
  }

  @Test
  void aLiveQueryOfAnActorReturnsLaterEventsUpToItsEnd() {
    Map<String, ActorRef<Notebook.Command>> notebooks = writeAll();
    String id = IDS.get(0);
    CompletionStage<List<EventEnvelope>> live =
        journal.eventsByPersistenceId(id, 2, 5).runWith(Sink.seq(), kit.system());
    write(notebooks.get(id), "later", "last", "too late");
    assertEquals(List.of(id + " 2", id + " 3", "later", "last"), texts(result(live)));
  }

  @Test
  void listsThePersistenceIdsOfAllGroups() {
    writeAll();
    kit.spawn(Notebook.create("Notebook|empty"));
    assertEquals(Set.copyOf(IDS), Set.copyOf(all(journal.currentPersistenceIds())));
  }

  @Test
  void aQueryBySlicesCanContinueFromAnyOffset() {
    writeAll();
    List<org.apache.pekko.persistence.query.typed.EventEnvelope<Notebook.Line>> events =
        all(journal.currentEventsBySlices("Notebook", 0, 1023, Offset.noOffset()));
    assertEquals(3 * IDS.size(), events.size());
    for (String id : IDS) {
      assertEquals(
          List.of(id + " 1", id + " 2", id + " 3"),
          events.stream()
              .filter(event -> event.persistenceId().equals(id))
              .map(event -> event.event().text())
              .toList());
    }
    for (int i = 0; i < events.size(); i++) {
      Offset offset = SliceOffset.parse(events.get(i).offset().toString());
      List<org.apache.pekko.persistence.query.typed.EventEnvelope<Notebook.Line>> rest =
          all(journal.currentEventsBySlices("Notebook", 0, 1023, offset));
      assertEquals(ids(events.subList(i + 1, events.size())), ids(rest));
    }
    assertEquals(
        List.of(), all(journal.currentEventsBySlices("Other", 0, 1023, Offset.noOffset())));
  }

  /**
   * Returns the ids of the events as a set, because events of different groups can come in any
   * order.
   */
  private static Set<String> ids(
      List<org.apache.pekko.persistence.query.typed.EventEnvelope<Notebook.Line>> events) {
    return events.stream()
        .map(event -> event.persistenceId() + "/" + event.sequenceNr())
        .collect(Collectors.toSet());
  }

  @Test
  void eachEventIsInOneRangeOfSlices() {
    writeAll();
    List<String> found = new ArrayList<>();
    journal
        .sliceRanges(4)
        .forEach(range -> {
          int min = range.first();
          int max = range.second();
          all(journal.<Notebook.Line>currentEventsBySlices("Notebook", min, max, Offset.noOffset()))
              .forEach(event -> {
                assertEquals(event.slice(), journal.sliceForPersistenceId(event.persistenceId()));
                found.add(event.event().text());
              });
        });
    assertEquals(3 * IDS.size(), found.size());
    assertEquals(3 * IDS.size(), Set.copyOf(found).size());
  }

  @Test
  void aLiveQueryBySlicesReturnsLaterEvents() {
    Map<String, ActorRef<Notebook.Command>> notebooks = writeAll();
    CompletionStage<List<String>> live =
        journal
            .<Notebook.Line>eventsBySlices("Notebook", 0, 1023, Offset.noOffset())
            .map(event -> event.event().text())
            .take(3L * IDS.size() + 2)
            .runWith(Sink.seq(), kit.system());
    write(notebooks.get(IDS.get(0)), "later");
    write(notebooks.get(IDS.get(1)), "last");
    List<String> texts = result(live);
    assertEquals(Set.of("later", "last"), Set.copyOf(texts.subList(3 * IDS.size(), texts.size())));
  }

  @Test
  void leavesOutDeletedEvents() {
    ActorRef<Notebook.Command> notebook = kit.spawn(Notebook.create(IDS.get(0)));
    int written = 3 * Notebook.SNAPSHOT_EVERY;
    for (int i = 1; i <= written; i++) {
      write(notebook, "line " + i);
    }
    await()
        .untilAsserted(() -> {
          List<String> left =
              texts(all(journal.currentEventsByPersistenceId(IDS.get(0), 0, Long.MAX_VALUE)));
          assertEquals(left, texts(all(journal.currentEventsByTag("line", Offset.noOffset()))));
          assertEquals(written - 2 * Notebook.SNAPSHOT_EVERY, left.size());
          assertEquals(
              left,
              all(
                  journal
                      .<Notebook.Line>currentEventsBySlices("Notebook", 0, 1023, Offset.noOffset())
                      .map(event -> event.event().text())));
        });
  }

  @Test
  void aQueryByTagCanContinueFromAnyOffset() {
    writeAll();
    List<EventEnvelope> events = all(journal.currentEventsByTag("2", Offset.noOffset()));
    assertEquals(IDS.stream().map(id -> id + " 2").toList(), sorted(events));
    for (int i = 0; i < events.size(); i++) {
      assertEquals(
          sorted(events.subList(i + 1, events.size())),
          sorted(all(journal.currentEventsByTag("2", events.get(i).offset()))));
    }
    String id = IDS.get(1);
    assertEquals(
        List.of(id + " 1", id + " 2", id + " 3"),
        texts(all(journal.currentEventsByTag(id, Offset.noOffset()))));
    assertEquals(List.of(), all(journal.currentEventsByTag("Notebook", Offset.noOffset())));
  }

  private static List<String> sorted(List<EventEnvelope> envelopes) {
    return texts(envelopes).stream().sorted().toList();
  }

  @Test
  void findsAnEventAndItsTimestamp() {
    Instant written = Instant.parse("2030-01-02T03:04:05.678Z");
    ReplicatedLogExtension.get(kit.system()).useClock(InstantSource.fixed(written));
    String id = IDS.get(0);
    write(kit.spawn(Notebook.create(id)), "first", "second");

    var loaded = result(journal.<Notebook.Line>loadEnvelope(id, 2));
    assertEquals("second", loaded.event().text());
    assertEquals(written.toEpochMilli(), loaded.timestamp());
    assertEquals(
        written.toEpochMilli(),
        all(journal.currentEventsByPersistenceId(id, 1, 1)).get(0).timestamp());
    assertEquals(Optional.of(written), result(journal.timestampOf(id, 1)));
    for (long missing : new long[] {-1, 0, 3, Long.MAX_VALUE}) {
      assertEquals(Optional.empty(), result(journal.timestampOf(id, missing)));
    }
    assertInstanceOf(
        NoSuchElementException.class,
        assertThrows(CompletionException.class, () -> result(journal.loadEnvelope(id, 3)))
            .getCause());
  }

  @Test
  void readsAnEventThatWasStoredWithoutATimestamp() {
    String id = IDS.get(0);
    PersistentRepr old =
        PersistentRepr.apply(new Notebook.Line("old"), 1, id, "", false, null, "w");
    Bytes row = EventRow.of(SerializationExtension.get(kit.system()).serialize(old).get());
    result(
        new JournalClient(Adapter.toClassic(kit.system()))
            .change(
                id, epoch -> JournalCommand.Append.of(id, epoch, "w", 1, List.of(row), List.of())));

    assertEquals(0, result(journal.loadEnvelope(id, 1)).timestamp());
    assertEquals(Optional.empty(), result(journal.timestampOf(id, 1)));
  }

  @Test
  void serializesOffsetsAndRefusesInvalidOnes() {
    Serialization serialization = SerializationExtension.get(kit.system());
    SliceOffset offset = SliceOffset.parse("1:1207,2:88");
    assertEquals(
        offset,
        serialization
            .deserialize(
                serialization.serialize(offset).get(),
                serialization.findSerializerFor(offset).identifier(),
                "1")
            .get());
    assertEquals(
        offset, serialization.deserialize(Bytes.utf8("1:1207,2:88").toArray(), 7302, "1").get());
    byte[] whole = serialization.serialize(SliceOffset.parse("1:1207")).get();
    assertTrue(
        serialization.deserialize(Arrays.copyOf(whole, whole.length - 1), 7302, "1").isFailure());
    assertEquals(SliceOffset.START, SliceOffset.parse(""));
    assertThrows(IllegalArgumentException.class, () -> SliceOffset.parse("12"));
    assertThrows(
        IllegalArgumentException.class,
        () -> journal.eventsBySlices("Notebook", 0, 1023, Offset.sequence(1)));
    assertThrows(
        IllegalArgumentException.class,
        () -> journal.eventsBySlices("Notebook", 5, 4, Offset.noOffset()));
    assertThrows(IllegalArgumentException.class, () -> journal.sliceRanges(3));
  }

  @Test
  void scalaCallersGetTheSameQueries() {
    writeAll();
    ScalaReadJournal scala =
        PersistenceQuery.get(kit.system()).readJournalFor(ReplicatedReadJournal.IDENTIFIER);
    assertEquals(Set.copyOf(IDS), Set.copyOf(all(scala.currentPersistenceIds().asJava())));
    assertEquals(8, scala.sliceRanges(8).size());
    assertEquals(1023, scala.sliceRanges(8).last().end());
  }

  @Test
  void anOffsetThatIsNewerThanARestoredBackupFailsWithTheRemedy() {
    String id = IDS.get(0);
    GroupId group = Slices.groupOf(id, 2);
    ActorRef<Notebook.Command> notebook = kit.spawn(Notebook.create(id));
    write(notebook, "in the backup");
    result(groups.propose(group, new JournalCommand.RaiseNumbers(1_000).encode()));
    write(notebook, "after the first restore");
    result(groups.propose(group, new JournalCommand.RaiseNumbers(2_000).encode()));
    write(notebook, "after the second restore");

    assertEquals(List.of(1L, 2L, 3L), sequenceNumbersAfter(group, 0));
    assertEquals(List.of(2L, 3L), sequenceNumbersAfter(group, 1));
    assertEquals(List.of(3L), sequenceNumbersAfter(group, 1_001));
    Map.of(2L, 1L, 1_002L, 1_001L)
        .forEach((lost, kept) -> {
          String message =
              assertThrows(CompletionException.class, () -> sequenceNumbersAfter(group, lost))
                  .getMessage();
          assertTrue(message.contains("to %d:%d to keep".formatted(group.value(), kept)), message);
        });
  }

  private List<Long> sequenceNumbersAfter(GroupId group, long number) {
    Offset offset = SliceOffset.START.with(group, number);
    return all(
        journal.currentEventsBySlices("Notebook", 0, 1023, offset).map(it -> it.sequenceNr()));
  }
}
