package dev.mesh;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.MeshEvent;
import dev.mesh.json.MeshJson;
import dev.mesh.memory.Change;
import dev.mesh.memory.Entry;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.Usage;
import dev.mesh.memory.Write;
import dev.mesh.persistence.replicated.ReplicatedLogException;
import dev.mesh.persistence.replicated.ReplicatedMachine;
import dev.mesh.persistence.replicated.query.ReplicatedReadJournal;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.gossip.Aggregate;
import dev.mesh.replicated.Replicated;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskView;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs with the names and settings of release c4a46ca, as its README showed them. */
@SuppressWarnings("deprecation")
class OldProgramsTest {
  private static MeshOfOne application;
  private static Mesh mesh;

  @BeforeAll
  static void start(@TempDir Path folder) {
    application =
        MeshOfOne.start(
            folder,
            """
            pekko.cluster.downing-provider-class = "dev.mesh.peer.MeshDowningProvider"
            mesh {
              replication.groups = 2
              work { slots = 2, queue = 100 }
              memory.max-key-bytes = 2 KiB
              gossip { interval = 200ms, max-entries = 1, max-key-bytes = 20, max-value-bytes = 8 }
              persistence.replicated.query.refresh-max = 100ms
            }
            """);
    mesh = result(application.mesh().ready());
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  @Test
  void runsATaskThatWasBuilt() {
    mesh.tasks()
        .handle(
            "shout",
            context -> {
              String text = new String(context.payload(), UTF_8);
              return completedFuture(text.toUpperCase(Locale.ROOT).getBytes(UTF_8));
            });
    TaskResult result = result(mesh.tasks().submit(Task.of("shout").payload("hello").build()));
    assertEquals("HELLO", result.value().asUtf8());

    TaskView view = result(mesh.tasks().get(result.id()));
    assertEquals(
        view,
        new TaskView(
            view.id(),
            view.kind(),
            view.status(),
            view.peer(),
            view.attempt(),
            view.token(),
            view.result(),
            view.error(),
            view.history(),
            view.why(),
            view.progress(),
            view.stale()));
  }

  @Test
  void keepsTheComponentsOfATask() {
    Instant deadline = Instant.parse("2030-01-31T12:00:00Z");
    Task built =
        Task.of("echo")
            .id("t")
            .payload("x")
            .capabilities(List.of("gpu"))
            .placement(Task.Placement.HASH)
            .priority(3)
            .deadline(deadline)
            .retries(2)
            .after(List.of())
            .build();
    assertEquals(
        new Task(
            "t",
            "echo",
            Bytes.utf8("x"),
            List.of("gpu"),
            Task.Placement.HASH,
            3,
            Optional.of(deadline),
            2),
        built);
    assertEquals(List.of("gpu"), built.capabilities());
    assertEquals(Task.Placement.HASH, built.placement());
    assertEquals(Optional.of(deadline), built.deadline());
    assertEquals(built.after("a", "b"), built.after(List.of("a", "b")));
  }

  @Test
  void usesTheSharedMemory() {
    Memory config = mesh.memory("config");
    long version = result(config.put("colour", "blue".getBytes(UTF_8)));
    Write how = Write.ifVersion(version).expiringIn(Duration.ofHours(1));
    long next = result(config.write("colour", "green".getBytes(UTF_8), how));
    assertInstanceOf(MismatchException.class, failure(config.write("colour", new byte[0], how)));
    assertThrows(MemoryException.class, () -> Write.ifVersion(-1));

    Entry entry = result(config.get("colour")).orElseThrow();
    assertEquals("green", entry.value().asUtf8());
    assertTrue(entry.expires().isPresent());
    Entry listed = result(config.list(Listing.Query.of(""))).entries().get(0).entry();
    assertEquals(entry, listed);
    Change change = result(config.watch("").runWith(Sink.head(), application.system()));
    assertEquals(Optional.of(next), change.entry().map(Entry::version));
    Usage usage = result(config.usage());
    assertTrue(usage.keys() >= 1 && usage.keys() < usage.maxKeys(), usage::toString);
  }

  @Test
  void keepsTheOldLimitOfKeys() {
    Memory memory = mesh.memory("long-keys");
    result(memory.put("k".repeat(2048), new byte[1]));
    assertTrue(result(memory.get("k".repeat(2048))).isPresent());
    assertFails("limit of 2048", memory.put("k".repeat(2049), new byte[1]));
  }

  @Test
  void gossipsWithinTheOldLimits() {
    assertFails("max-key-bytes is 20", mesh.gossip().publish("k".repeat(21), new byte[1]));
    assertFails("max-value-bytes is 8", mesh.gossip().publish("k", new byte[9]));
    result(mesh.gossip().publish("feature/dark-mode", "off".getBytes(UTF_8)));
    result(mesh.gossip().publish("feature/dark-mode", "on".getBytes(UTF_8)));
    assertFails("max-entries is 1", mesh.gossip().publish("another", new byte[1]));
    assertEquals("on", new String(mesh.gossip().get("feature/dark-mode").orElseThrow(), UTF_8));
  }

  @Test
  void readsAnAggregate() {
    mesh.gossip().contribute("queue-depth", () -> 7);
    await().atMost(Duration.ofMinutes(1)).until(() -> mesh.aggregate("queue-depth").isPresent());
    Aggregate depth = mesh.aggregate("queue-depth").orElseThrow();
    assertEquals(7, depth.max());
  }

  @Test
  void recognisesAnEventUnderItsOldName() {
    MeshEvent.What what = new MeshEvent.FailureRefuted(mesh.self());
    assertTrue(what instanceof MeshEvent.Condemned condemned && condemned.by().equals(mesh.self()));
  }

  @Test
  void queriesTheJournal() {
    ReplicatedReadJournal journal =
        PersistenceQuery.get(application.system())
            .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER);
    var events = journal.currentEventsBySlices("Cart", 0, 1023, Offset.noOffset());
    assertEquals(List.of(), result(events.runWith(Sink.seq(), application.system())));
  }

  @Test
  void replicatesAMachine() {
    Replicated text = result(mesh.replicate("text", Text::new));
    assertEquals("5", result(text.propose(Bytes.utf8("hello"))).asUtf8());
    assertEquals("hello", result(text.read(Bytes.EMPTY)).asUtf8());
    assertEquals(List.of(mesh.self()), mesh.state().groups().get(text.group()).members().voters());

    ReplicatedLogException refused =
        assertInstanceOf(
            ReplicatedLogException.class, failure(text.propose(Bytes.wrap(new byte[1 << 20]))));
    assertNotEquals(ReplicatedLogException.Reason.OUTCOME_UNKNOWN, refused.reason());
  }

  private static final class Text implements ReplicatedMachine {
    private String text = "";

    @Override
    public Bytes apply(Bytes command) {
      text += command.asUtf8();
      return Bytes.utf8(Integer.toString(text.length()));
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.utf8(text);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      out.write(text.getBytes(UTF_8));
    }

    @Override
    public void readSnapshot(InputStream in) throws IOException {
      text = new String(in.readAllBytes(), UTF_8);
    }
  }

  private static void assertFails(String part, CompletionStage<?> stage) {
    String message = failure(stage).getMessage();
    assertTrue(message.contains(part), message);
  }

  private static Throwable failure(CompletionStage<?> stage) {
    return assertThrows(CompletionException.class, () -> result(stage)).getCause();
  }

  private static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }

  /** A step's result may be a task's view or its details. */
  @Test
  void readsRecordsThatWereStoredBeforeTheyHadGrown() throws IOException {
    TaskView view = TaskView.submitted("t", "echo");
    Optional<Instant> never = Optional.empty();
    Optional<String> none = Optional.empty();
    TaskDetails.Times times = new TaskDetails.Times(Instant.EPOCH, never, never, never, never);
    for (Object value :
        List.of(
            view,
            new TaskDetails(view, times, none, List.of(), Optional.empty(), false, List.of()))) {
      ObjectNode json = (ObjectNode) new ObjectMapper().readTree(MeshJson.write(value));
      json.remove(List.of("metadata", "awaitedSignals", "whyCode"));
      assertEquals(value, MeshJson.read(json.toString().getBytes(UTF_8), value.getClass()));
    }
  }
}
