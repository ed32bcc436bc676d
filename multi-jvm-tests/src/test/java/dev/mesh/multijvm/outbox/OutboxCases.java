package dev.mesh.multijvm.outbox;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The promises of the outbox, for any database. The tests share a mesh of one peer, and each has an
 * empty database. {@code mesh.sim.seed} chooses other random transactions.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class OutboxCases {
  static final int MAX_PAYLOAD = 256 * 1024;

  enum Place {
    PEER,
    OUTSIDE
  }

  private final int httpPort = Ports.free();
  private final int peerPort = Ports.free();
  private Path folder;
  private Mesh mesh;
  private Workflows outside;
  private int tests;

  Database database;
  Runs runs;

  abstract Database createDatabase(String name) throws SQLException;

  String tableOfTheManual() throws IOException {
    return sqlOfTheManual().get(0);
  }

  @BeforeAll
  void startMesh(@TempDir Path folder) {
    this.folder = folder;
    mesh = startPeer();
    outside = RemoteWorkflows.at(meshUrl());
  }

  private Mesh startPeer() {
    return Mesh.builder(folder)
        .port(peerPort)
        .httpPort(httpPort)
        .set("mesh.replication.groups", 1)
        .start();
  }

  @AfterAll
  void stopMesh() {
    outside.close();
    mesh.close();
  }

  @BeforeEach
  void createDatabaseAndKind() throws SQLException {
    String name = "test" + ++tests;
    database = createDatabase(name);
    runs = new Runs(name);
    runs.handleAt(mesh.workflows());
  }

  @ParameterizedTest
  @EnumSource
  void runsExactlyTheCommittedTasksInTheOrderOfTheirKeys(Place place) throws Exception {
    long seed = Long.getLong("mesh.sim.seed", 1) * 100 + (place == Place.PEER ? 0 : 50);
    try (RandomShop shop = new RandomShop(database, at(place), runs, seed)) {
      shop.run();
      awaitEmptyTable();

      List<String> committed = database.column("SELECT label FROM orders");
      shop.handles.forEach((label, task) -> {
        if (committed.contains(label)) {
          at(Place.PEER).task(runs.kind, task.id()).result();
        } else {
          assertUnknown(task.id());
        }
      });
      assertEquals(sorted(committed), sorted(runs.labels()));
      for (int account = 0; account < RandomShop.ACCOUNTS; account++) {
        List<String> order =
            database.column(
                "SELECT label FROM orders WHERE account = %d ORDER BY place".formatted(account));
        assertEquals(order, runs.labels().stream().filter(order::contains).toList());
      }
      List<Integer> cases =
          List.of(
              committed.size(),
              shop.handles.size() - committed.size(),
              shop.lateCommits.get(),
              shop.lostDeletes.get(),
              shop.meshFaults.get());
      String summary =
          "commits, rollbacks, late commits, lost deletes, faults of the mesh: " + cases;
      System.out.println(summary);
      assertFalse(cases.contains(0), summary);
    }
  }

  @Test
  void refusesToStartAnIdAgain() throws SQLException {
    try (TaskOutbox outbox = at(Place.PEER).outbox(database.source())) {
      TypedTask<Integer> task = runs.task("first").again();
      assertThrows(InvalidTaskException.class, () -> commit(outbox, task));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRowRefusedForGoodHoldsBackOnlyItsKey(Place place) throws Exception {
    List<String> manual = sqlOfTheManual();
    database.execute(tableOfTheManual());
    TypedTask<Integer> taken = runs.task("first", "a");
    String id = at(place).start(taken).id();
    try (TaskOutbox outbox = at(place).outbox(database.source())) {
      commit(
          outbox,
          taken.with(it -> it.payload("\"other\"")),
          runs.task("held", "a"),
          runs.task("free", "b"));
      soon().until(() -> database.column(manual.get(2)).size() == 1);
      commit(outbox, runs.task("later", "a"), runs.task("plain"));
      soon().until(() -> sorted(runs.labels()), List.of("first", "free", "plain")::equals);
      soon().until(() -> outbox.backlog().waiting() == 3);
      assertEquals(1, outbox.backlog().refused());
      assertUnknown(runs.task("held", "a").untyped().id());

      database.execute(manual.get(3).replace("ada~o-17", id));
      outbox.wake();
      soon()
          .until(() ->
              database
                      .column("SELECT seq FROM mesh_outbox WHERE retry_at = " + Long.MAX_VALUE)
                      .size()
                  == 1);
      database.execute(manual.get(4).replace("ada~o-17", id));
      outbox.wake();
      soon().until(() -> runs.labels().size() == 5);
      assertEquals(List.of("held", "later"), runs.labels().subList(3, 5));
      awaitEmptyTable();
      assertEquals(new TaskOutbox.Backlog(0, 0, Optional.empty()), outbox.backlog());
    }
  }

  @ParameterizedTest
  @EnumSource
  void takesTheLargestPayloadAndRefusesALargerOneAtOnce(Place place) throws Exception {
    try (TaskOutbox outbox = at(place).outbox(database.source());
        Connection connection = database.begin()) {
      assertThrows(
          InvalidTaskException.class,
          () -> outbox.enqueue(connection, runs.padded("large", LargeValue.MAX_BYTES + 1)));
      TaskHandle<Integer> task =
          outbox.enqueue(connection, runs.padded("fits", LargeValue.MAX_BYTES));
      byte[] binary = new byte[LargeValue.MAX_BYTES];
      new Random(1).nextBytes(binary);
      Kind<byte[], Integer> hash = Kind.of("hash", byte[].class, Integer.class);
      mesh.workflows().handle(hash, (bytes, steps) -> Arrays.hashCode(bytes));
      TaskHandle<Integer> hashed = outbox.enqueue(connection, hash.task(binary));
      connection.commit();
      // MySQL is slow with such rows, and each look takes a new connection.
      soon()
          .atMost(scaledSeconds(600))
          .pollInterval(Duration.ofSeconds(1))
          .until(database::waitingIds, List.of()::equals);
      assertEquals(LargeValue.MAX_BYTES - 2, task.result());
      assertEquals(Arrays.hashCode(binary), hashed.result());
    }
  }

  @Test
  void rowsWaitWhileTheMeshIsDown() throws Exception {
    Database other = createDatabase(runs.kind.name() + "other");
    Workflows unconnected = RemoteWorkflows.at(meshUrl());
    AtomicInteger peerLooks = new AtomicInteger();
    AtomicInteger remoteLooks = new AtomicInteger();
    try (unconnected;
        TaskOutbox remote =
            unconnected.outbox(database.source(sql -> remoteLooks.incrementAndGet()))) {
      try (TaskOutbox local =
              mesh.workflows().outbox(other.source(sql -> peerLooks.incrementAndGet()));
          Connection connection = other.begin()) {
        mesh.close();
        local.enqueue(connection, runs.task("local", "b"));
        connection.commit();
        commit(remote, runs.task("remote", "a"));
        peerLooks.set(0);
        remoteLooks.set(0);
        soon().until(() -> peerLooks.get() > 1 && remoteLooks.get() > 1);
        assertEquals(
            List.of(1L, 0L), List.of(local.backlog().waiting(), local.backlog().refused()));
        assertEquals(
            List.of(1L, 0L), List.of(remote.backlog().waiting(), remote.backlog().refused()));
      } finally {
        mesh.close();
        mesh = startPeer();
      }
      runs.handleAt(mesh.workflows());
      try (TaskOutbox restarted = mesh.workflows().outbox(other.source())) {
        soon().until(() -> restarted.backlog().waiting() == 0 && remote.backlog().waiting() == 0);
        soon().until(() -> sorted(runs.labels()), List.of("local", "remote")::equals);
      }
    }
  }

  @Test
  void submitsPredecessorsFirst() throws Exception {
    List<String> chain = IntStream.range(0, 12).mapToObj(i -> "link" + i).toList();
    AtomicInteger refusals = new AtomicInteger();
    Database.Watcher counter = sql -> refusals.addAndGet(sql.contains("error = ") ? 1 : 0);
    try (TaskOutbox outbox = outside.outbox(database.source(counter));
        Connection connection = database.begin()) {
      String[] previous = {};
      for (String label : chain) {
        previous =
            new String[] {outbox.enqueue(connection, runs.task(label).untyped().after(previous))};
      }
      connection.commit();
      soon().until(runs::labels, chain::equals);
      assertEquals(0, refusals.get());
    }
  }

  @Test
  void anExpiredTaskDoesNotHoldBackItsKey() throws Exception {
    try (TaskOutbox outbox = at(Place.PEER).outbox(database.source())) {
      Instant past = Instant.now().minusSeconds(60);
      commit(
          outbox, runs.task("expired", "a").with(it -> it.deadline(past)), runs.task("next", "a"));
      awaitEmptyTable();
      soon().until(runs::labels, List.of("next")::equals);
    }
  }

  /** Outside the mesh, an expired access token is INVALID, too. */
  @Test
  void triesAgainAfterARefusalThatMayEnd() throws Exception {
    AtomicBoolean isRefusing = new AtomicBoolean(true);
    Workflows refusing =
        Doors.answering(
            task -> isRefusing.get() ? Doors.refusal(Code.INVALID) : Doors.submit(outside, task));
    try (TaskOutbox outbox = refusing.outbox(database.source())) {
      commit(outbox, runs.task("one", "a"), runs.task("two", "a"));
      soon().until(() -> outbox.backlog().refused() == 1);
      isRefusing.set(false);
      soon().until(runs::labels, List.of("one", "two")::equals);
    }
  }

  @Test
  void aRowUnderADeletedIdStaysAlsoAfterAnOutage() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Workflows gone =
        Doors.answering(
            task -> Doors.refusal(calls.incrementAndGet() < 3 ? Code.READ_ONLY : Code.GONE));
    try (TaskOutbox outbox = gone.outbox(database.source());
        TaskOutbox other = gone.outbox(database.source())) {
      commit(outbox, runs.task("again", "a"));
      other.wake();
      soon()
          .until(
              () -> database.column("SELECT retry_at FROM mesh_outbox"),
              List.of("" + Long.MAX_VALUE)::equals);
      assertEquals(1, outbox.backlog().refused());
    }
  }

  @Test
  void deletesARowUnderADeletedIdIfItMayHaveBeenSubmitted() throws Exception {
    Workflows losing =
        Doors.answering(task ->
            CompletableFuture.failedStage(new TasksException(Code.UNAVAILABLE, "lost", false)));
    try (TaskOutbox outbox = losing.outbox(database.source())) {
      commit(outbox, runs.task("lost"), runs.task("of-0.4"));
      soon()
          .until(() ->
              database.column("SELECT seq FROM mesh_outbox WHERE writer LIKE '%@%'").size() == 2);
    }
    database.execute("UPDATE mesh_outbox SET writer = 'crashed@1', created_at = 1");
    database.execute(
        "UPDATE mesh_outbox SET writer = '%s' WHERE task_id LIKE '%%of-0.4'"
            .formatted(UUID.randomUUID()));
    try (TaskOutbox outbox =
        Doors.answering(task -> Doors.refusal(Code.GONE)).outbox(database.source())) {
      soon().until(() -> outbox.backlog().waiting() == 0);
    }
  }

  @Test
  void aRelayDoesNotWaitForTheRowOfAnOpenTransaction() throws Exception {
    try (TaskOutbox outbox = outside.outbox(database.source());
        Connection open = database.begin()) {
      outbox.enqueue(open, runs.task("open"));
      commit(
          outbox,
          IntStream.range(0, 20).mapToObj(i -> runs.task("t" + i)).toArray(TypedTask<?>[]::new));
      awaitEmptyTable();
      open.rollback();
    }
  }

  @Test
  void deletesAcceptedRowsBehindOneThatIsUnavailable() throws Exception {
    String stuck = runs.name("stuck");
    Workflows halfDown =
        Doors.answering(task ->
            task.id().equals(stuck)
                ? Doors.refusal(Code.UNAVAILABLE)
                : Doors.submit(outside, task));
    try (TaskOutbox outbox = halfDown.outbox(database.source())) {
      commit(outbox, runs.task("stuck"), runs.task("accepted"));
      soon().until(database::waitingIds, List.of(stuck)::equals);
    }
  }

  @Test
  void anUnreadableRowHoldsBackOnlyTheLaterRowsOfItsKey() throws Exception {
    try (TaskOutbox outbox = at(Place.PEER).outbox(database.source());
        Connection connection = database.begin()) {
      outbox.enqueue(connection, runs.task("before", "a"));
      String broken = outbox.enqueue(connection, runs.task("broken", "a")).id();
      String behind = outbox.enqueue(connection, runs.task("behind", "a")).id();
      outbox.enqueue(connection, runs.task("free", "b"));
      Database.execute(
          connection, "UPDATE mesh_outbox SET task = '{' WHERE task_id = '%s'".formatted(broken));
      connection.commit();
      soon().until(() -> sorted(runs.labels()), List.of("before", "free")::equals);
      soon().until(() -> outbox.backlog().refused() == 1);
      soon().until(database::waitingIds, List.of(broken, behind)::equals);
    }
  }

  @Test
  void closeEndsTheRelayAlthoughTheMeshDoesNotAnswer() throws Exception {
    CompletableFuture<Thread> relay = new CompletableFuture<>();
    Workflows silent =
        Doors.answering(task -> {
          relay.complete(Thread.currentThread());
          return new CompletableFuture<>();
        });
    try (TaskOutbox outbox = silent.outbox(database.source())) {
      commit(outbox, runs.task("open"));
      relay.get();
    }
    assertFalse(relay.get().isAlive());
    assertEquals(List.of(runs.name("open")), database.waitingIds());
  }

  // ---- helpers

  Workflows at(Place place) {
    return place == Place.PEER ? mesh.workflows() : outside;
  }

  String meshUrl() {
    return "http://127.0.0.1:" + httpPort;
  }

  static ConditionFactory soon() {
    return await().atMost(SOON).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20));
  }

  void awaitEmptyTable() {
    soon().until(database::waitingIds, List.of()::equals);
  }

  void assertUnknown(String id) {
    TaskHandle<Integer> task = at(Place.PEER).task(runs.kind, id);
    assertEquals(Code.NOT_FOUND, assertThrows(TasksException.class, task::view, id).code());
  }

  void commit(TaskOutbox outbox, TypedTask<?>... tasks) throws SQLException {
    try (Connection connection = database.begin()) {
      for (TypedTask<?> task : tasks) {
        outbox.enqueue(connection, task);
      }
      connection.commit();
    }
  }

  static List<String> sorted(List<String> labels) {
    return labels.stream().sorted().toList();
  }

  /**
   * Returns the blocks that create the table, create it in MySQL, list refused rows, retry one and
   * delete one.
   */
  static List<String> sqlOfTheManual() throws IOException {
    String page = Files.readString(Path.of("..", "runtime", "docs", "languages/outbox.md"));
    return Pattern.compile("(?ms)^```sql$(.*?)^```$")
        .matcher(page)
        .results()
        .map(it -> it.group(1))
        .toList();
  }
}
