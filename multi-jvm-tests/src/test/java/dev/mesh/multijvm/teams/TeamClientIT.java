package dev.mesh.multijvm.teams;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.ClientException;
import dev.mesh.client.Pass;
import dev.mesh.client.PassOptions;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.worker.RemoteWorkers;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the Java client with scoped tokens. */
@Tag("lane2")
class TeamClientIT {
  private static final String LARGE = "x".repeat(300_000);
  private static final Kind<String, String> ORDER =
      kind("billing.order").retention(Duration.ofHours(1)).keepAlive(4);
  private static final Kind<String, String> PART = kind("billing.part");
  private static final Kind<Integer, Integer> COUNT =
      Kind.of("billing.count", Integer.class, Integer.class).onlyState();
  private static final Signal<String> APPROVED = Signal.of("approved", String.class);

  @TempDir private static Path folder;
  private static TeamPeer peer;
  private static RemoteMesh billing;

  @BeforeAll
  static void start() {
    peer = new TeamPeer(folder);
    billing = peer.client("billing");
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).retries(0);
  }

  private static Workflows workflows(String token) {
    return RemoteWorkflows.of(peer.client(token), WorkerOptions.DEFAULT);
  }

  private static Workflows worker(String token) {
    Workflows worker = workflows(token);
    worker.handle(ORDER, TeamClientIT::order);
    worker.handle(PART, (text, steps) -> text);
    worker.handle(
        COUNT,
        (more, steps) -> {
          int sum = steps.keyState(Integer.class).orElse(0) + more;
          steps.setKeyState(sum);
          return sum;
        });
    return worker;
  }

  private static String order(String payload, Steps steps) throws Exception {
    String part = steps.run(PART.task(payload));
    String refusal;
    try {
      refusal = steps.run(kind("shop.secret").task(payload));
    } catch (TasksException e) {
      refusal = e.getMessage();
    }
    return "%s %d %s: %s".formatted(steps.id(), part.length(), steps.signal(APPROVED), refusal);
  }

  @Test
  void scopedWorkersRunTheWorkflowsOfAnyOwner() throws Exception {
    for (String token : List.of("billing", "limited", "teamless")) {
      try (Workflows worker = worker(token)) {
        for (String owner : List.of(token, "shop", "unscoped")) {
          try (Workflows client = workflows(owner)) {
            TaskHandle<String> order = client.start(ORDER.task(LARGE));
            order.signal(APPROVED, "Ada");
            String result = order.result(SOON);
            assertHas(order.id() + " 300000 Ada: ", result);
            assertHas("may not start the kind 'shop.secret'", result);
            assertEquals(token, order.view().peer().orElseThrow().value());
          }
        }
        String key = token.equals("teamless") ? token : "billing." + token;
        List<TaskHandle<Integer>> counts =
            Stream.generate(() -> worker.start(COUNT.task(1).key(key))).limit(3).toList();
        assertEquals(3, counts.get(2).result(SOON));
      }
    }
    assertHas("billing.order", billing.retentions().toString());
  }

  @Test
  void aLimitedWorkerUsesVotesAndWinners() throws Exception {
    Vote vote = Vote.of("Ship?", 1, List.of("limited"), SOON);
    try (Workflows worker = workflows("limited")) {
      worker.handle(PART, (text, steps) -> text);
      worker.handle(
          ORDER, (id, steps) -> steps.winner(PART, id) + steps.vote("ship", vote).isApproved());
      String part = worker.start(PART.task("approved: ").key("billing.parts")).id();
      TaskHandle<String> order = worker.start(ORDER.task(part));
      RemoteDecisions decisions = new RemoteDecisions(peer.client("limited").client());
      await().atMost(SOON).until(() -> !decisions.list(Optional.empty()).isEmpty());
      decisions.vote(decisions.list(Optional.empty()).get(0).value().id(), Optional.empty(), true);
      assertEquals("approved: true", order.result(SOON));
    }
  }

  @Test
  void aRandomIdGetsTheTeamAndStillFindsItsTask() {
    Task first = Task.of("echo").payload(LARGE);
    Task second = Task.of("echo").after(first.id());
    Task foreign = Task.of("shop.secret");
    assertEquals("billing." + first.id(), billing.submit(first));
    assertEquals(Set.of(foreign.id()), billing.submitAll(List.of(first, second, foreign)).keySet());
    assertEquals(TaskStatus.COMPLETED, billing.await(second.id(), SOON).status());
    assertEquals(LARGE.length(), billing.awaitResult(first.id(), SOON).length);
    assertTrue(billing.submit("echo", new byte[1]).startsWith("billing."));
    billing.schedules().put(RemoteSchedule.of("billing.yearly", "@yearly", Task.of("echo")));
  }

  @Test
  void handlesHaveTheTrueId() throws Exception {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:teams");
    try (Connection connection = database.getConnection();
        Workflows client = workflows("billing");
        TaskOutbox outbox = client.outbox(database)) {
      TypedTask<String> task = kind("billing.idle").task("a");
      String id = "billing." + task.untyped().id();
      assertEquals(id, client.signalOrStart(task, APPROVED, LARGE).id());
      assertEquals(id, client.startAsync(task).toCompletableFuture().get().id());

      Task first = Task.of("echo");
      connection.setAutoCommit(false);
      assertEquals("billing." + first.id(), outbox.enqueue(connection, first));
      String second = outbox.enqueue(connection, Task.of("echo").after(first.id()));
      connection.commit();
      await().atMost(SOON).until(() -> outbox.backlog().waiting() == 0);
      assertEquals(TaskStatus.COMPLETED, billing.await(second, SOON).status());
    }
  }

  @Test
  void aWorkerShowsWhyItMayNotClaim() {
    RemoteWorkers workers =
        new RemoteWorkers(
            peer.client("shop"), WorkerOptions.DEFAULT, HandlerThreads.PLATFORM, Optional::empty);
    try (Workflows worker = workers.workflows()) {
      worker.handle(PART, (text, steps) -> text);
      await()
          .atMost(SOON)
          .untilAsserted(() -> assertHas("'billing.part' is outside", workers.denial().orElse("")));
    }
  }

  @Test
  void passesSendASignalAndReadTheStream() throws Exception {
    try (Workflows worker = worker("limited")) {
      TaskHandle<String> order = worker.start(ORDER.task("a"));
      PassOptions options = PassOptions.DEFAULT.ttl(Duration.ofDays(3)).signalId("ada");
      Pass link = billing.passes().forSignal(order, APPROVED, "Ada", options.label("Approve"));
      assertTrue(link.expires().isAfter(Instant.now().plus(Duration.ofDays(2))));
      assertFalse(link.toString().contains(link.path()));
      billing.client().post(link.path(), new byte[0]);
      assertHas(" 1 Ada: ", order.result(SOON));

      Pass stream = billing.passes().forStream(order.id(), PassOptions.DEFAULT);
      assertTrue(billing.client().get(stream.path() + "?wait=1s").has("end"));
      assertThrows(
          ClientException.class,
          () -> billing.passes().forSignal(order.id(), "approved", options.origin("nowhere")));
    }
  }
}
