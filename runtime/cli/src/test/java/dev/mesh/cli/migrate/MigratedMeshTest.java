package dev.mesh.cli.migrate;

import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.replicated.ReplicatedReadJournal;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Migrates and restores two folders of the {@link Sample}, and finds everything at a new peer. Peer
 * c died early, so of the two folders only b has the "late" writes. The old ledgers have the
 * "early" tasks in their snapshots.
 */
class MigratedMeshTest {

  @TempDir static Path folder;
  private static Sample sample;
  private static MeshOfOne app;
  private static Mesh mesh;

  @BeforeAll
  static void migrateAndStart() throws IOException {
    sample = Sample.unpack(folder.resolve("old"));
    Path backup = folder.resolve("backup");
    Path data = folder.resolve("new");
    run("migrate", sample.folder("c"), sample.folder("b"), "--to", backup);
    run("restore", backup, "--data", data);
    run("migrate", sample.folder("b"), "--local-to", data);
    app = MeshOfOne.start(data, "mesh.replication.groups = 4, mesh.capabilities = [gpu]");
    mesh = await(app.mesh().ready());
    Awaitility.await()
        .ignoreExceptions()
        .until(() -> await(mesh.tasks().get("filler-0")), any -> true);
  }

  private static void run(Object... arguments) {
    Sample.Run run = Sample.mesh(arguments);
    assertEquals(0, run.exitCode(), run.err());
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @Test
  void hasEveryAcknowledgedWrite() throws IOException {
    List<String> writes = Files.readAllLines(sample.root().resolve("acknowledged.txt"));
    assertTrue(writes.size() > 200);
    for (String write : writes) {
      String[] parts = write.split(" ", -1);
      long version = value(parts[0], parts[1]).orElseThrow().version();
      assertTrue(
          version >= Long.parseLong(parts[2]), write + " is lost; the version is " + version);
    }
  }

  @Test
  void keepsValuesWithTheirVersions() throws IOException {
    Memory config = mesh.memory("config");
    KeyValue colour = value("config", "colour").orElseThrow();
    assertEquals("green", colour.value().asUtf8());
    assertTrue(
        Files.readAllLines(sample.root().resolve("acknowledged.txt"))
            .contains("config colour " + colour.version()));
    assertEquals(Bytes.wrap(new byte[] {0, -1, 2}), value("config", "überschrift").get().value());
    assertEquals(200_000, value("bulk", "large").orElseThrow().value().length());
    assertEquals(Optional.empty(), value("config", "deleted"));
    assertEquals(Optional.empty(), value("config", "expired"));
    long latest = value("config", "lease").orElseThrow().version();
    assertTrue(await(config.put("new", new byte[1])) > latest);
  }

  @Test
  void keepsTimesToLive() {
    Instant expires = value("config", "lease").orElseThrow().expires().orElseThrow();
    assertTrue(expires.isAfter(Instant.parse("2800-01-01T00:00:00Z")), expires.toString());
    Awaitility.await().until(() -> value("config", "short-lease").isEmpty());
  }

  private static Optional<KeyValue> value(String namespace, String key) {
    return await(mesh.memory(namespace).get(key));
  }

  @ParameterizedTest
  @ValueSource(strings = {"early", "late"})
  void keepsEndedTasks(String when) {
    TaskView completed = task(when + "-completed");
    assertEquals(when + "!", completed.result().orElseThrow().asUtf8());
    assertEquals(
        List.of(TaskStatus.QUEUED, TaskStatus.AWARDED, TaskStatus.RUNNING, TaskStatus.COMPLETED),
        completed.history().stream().map(TaskView.Entry::status).toList());
    assertTrue(completed.token() > 0);
    assertEquals(TaskStatus.CANCELLED, task(when + "-cancelled").status());
    assertEquals(TaskStatus.EXPIRED, task(when + "-expired").status());
    Task again = Task.of("shout").id(when + "-completed").payload(when);
    assertEquals(when + "!", await(mesh.tasks().submit(again)).value().asUtf8());
    assertRefused(
        TasksException.Code.CONFLICT, mesh.tasks().enqueue(Task.of("other").id(completed.id())));
  }

  @Test
  void keepsTheResultOfEveryTask() {
    for (int i = 0; i < 30; i++) {
      assertEquals("f" + i + "!", task("filler-" + i).result().orElseThrow().asUtf8());
    }
  }

  @Test
  void retriesAFailedTaskOnlyWithItsPayload() {
    for (String id : List.of("early-failed", "late-failed")) {
      assertEquals(TaskStatus.FAILED, task(id).status());
      assertEquals(2, task(id).attempt());
      assertTrue(task(id).error().orElseThrow().contains("broken"));
    }
    assertRefused(TasksException.Code.INVALID, mesh.tasks().retry("early-failed"));
    mesh.tasks().handle("break", task -> completedStage(task.payload()));
    await(mesh.tasks().retry("late-failed"));
    assertEquals("late", end("late-failed").result().orElseThrow().asUtf8());
  }

  @Test
  void runsOpenTasksToTheirEnd() {
    Tasks tasks = mesh.tasks();
    long oldToken = task("early-running").token();
    Task queued =
        Task.of("nobody")
            .id("early-queued")
            .payload("early")
            .priority(-7)
            .retries(3)
            .capabilities(List.of("gpu"))
            .placement(Task.Placement.CAPABILITY);
    assertTrue(await(tasks.enqueue(queued)).existing());
    tasks.handle("hang", task -> completedStage(task.payload()));
    tasks.handle(
        "nobody",
        task ->
            completedStage(
                (new String(task.payload(), UTF_8) + " " + task.deadline().orElseThrow())
                    .getBytes(UTF_8)));
    for (String when : List.of("early", "late")) {
      assertEquals(when, end(when + "-running").result().orElseThrow().asUtf8());
      assertEquals(
          when + " 2800-01-01T00:00:00Z", end(when + "-queued").result().orElseThrow().asUtf8());
    }
    assertTrue(oldToken > 0 && task("early-running").token() > oldToken);
    assertTrue(task("early-running").attempt() > 1);
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return Stages.await(stage);
    } catch (InterruptedException e) {
      throw new AssertionError("the test has timed out", e);
    }
  }

  private static TaskView task(String id) {
    return await(mesh.tasks().get(id));
  }

  private static TaskView end(String id) {
    return await(mesh.tasks().await(id, SOON));
  }

  private static void assertRefused(TasksException.Code code, CompletionStage<?> call) {
    assertEquals(code, assertThrows(TasksException.class, () -> await(call)).code());
  }

  @Test
  void recoversPersistentActors() {
    assertEquals(
        List.of("snapshot of late", "late-3", "highest 6"), recover("replicated", "diary"));
    assertEquals(List.of("snapshot of b", "b-3", "highest 3"), recover("local", "local-diary"));
  }

  @Test
  void queriesSeeTheApplicationsEventsAndNoOldLedger() {
    ReplicatedReadJournal journal =
        PersistenceQuery.get(app.system())
            .getReadJournalFor(ReplicatedReadJournal.class, ReplicatedReadJournal.IDENTIFIER);
    assertEquals(
        List.of("diary"), await(journal.currentPersistenceIds().runWith(Sink.seq(), app.system())));
    assertEquals(
        List.of("early-2", "early-3", "late-1", "late-2", "late-3"),
        await(
            journal
                .<String>currentEventsBySlices("", 0, 1023, Offset.noOffset())
                .map(envelope -> envelope.getEvent())
                .runWith(Sink.seq(), app.system())));
  }

  @Test
  void restoresTheApplicationsStateMachine() {
    Replicated text = await(mesh.replicate("text", Text::new));
    await(text.propose(Bytes.utf8("!")));
    assertEquals("abcdefghijklmnopz!", await(text.read(Bytes.EMPTY)).asUtf8());
  }

  /** Returns the snapshot, the events and the highest sequence number that an actor recovers. */
  private static List<Object> recover(String plugins, String id) {
    CompletableFuture<List<Object>> recovered = new CompletableFuture<>();
    List<Object> seen = new ArrayList<>();
    class Recovering extends AbstractPersistentActor {
      @Override
      public String persistenceId() {
        return id;
      }

      @Override
      public String journalPluginId() {
        return "mesh.persistence." + plugins + ".journal";
      }

      @Override
      public String snapshotPluginId() {
        return "mesh.persistence." + plugins + ".snapshot-store";
      }

      @Override
      public Receive createReceiveRecover() {
        return receiveBuilder()
            .match(SnapshotOffer.class, offer -> seen.add(offer.snapshot()))
            .match(
                RecoveryCompleted.class,
                done -> {
                  seen.add("highest " + lastSequenceNr());
                  recovered.complete(seen);
                })
            .matchAny(seen::add)
            .build();
      }

      @Override
      public Receive createReceive() {
        return receiveBuilder().build();
      }
    }
    ((ExtendedActorSystem) app.system().classicSystem())
        .systemActorOf(Props.create(Recovering.class, () -> new Recovering()), id);
    return await(recovered.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS));
  }

  /** Appends the first letter of each command to a text, as the sample's machine does. */
  private static final class Text implements ReplicatedMachine {
    private String text = "";

    @Override
    public Bytes apply(Bytes command) {
      text += (char) command.at(0);
      return Bytes.EMPTY;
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
}
