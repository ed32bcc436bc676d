package dev.mesh.task.calls;

import static dev.mesh.persistence.Stages.await;
import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.backup.Restore;
import dev.mesh.peer.Peer;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskClaims.Claimed;
import dev.mesh.task.TaskClaims.Preview;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.Tasks.Query;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the task API of three peers with four ledgers, like an application. */
@Tag("lane2")
class SeveralLedgersTest extends WorkflowCases {
  private static final int LEDGERS = 4;
  private static final List<MeshOfOne> PEERS = new ArrayList<>();
  private static final List<String> STARTS = new CopyOnWriteArrayList<>();

  @TempDir static Path folder;
  private static Tasks here;
  private static Tasks there;

  @BeforeAll
  static void start() throws Exception {
    String settings =
        """
        mesh { expect = 3, replication { groups = 1, ledgers = 4 }, tasks.slots = 4 }
        pekko.cluster.jmx.enabled = off
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        """;
    PEERS.add(MeshOfOne.start(folder.resolve("0"), settings));
    String seed =
        "mesh.seeds = [\"127.0.0.1:%s\"]"
            .formatted(PEERS.get(0).system().address().getPort().get());
    PEERS.add(MeshOfOne.start(folder.resolve("1"), settings + seed));
    PEERS.add(MeshOfOne.start(folder.resolve("2"), settings + seed));
    PEERS.forEach(MeshOfOne::mesh);
    for (MeshOfOne peer : PEERS) {
      await(peer.mesh().ready()).tasks().handle("note", noting(STARTS));
    }
    here = PEERS.get(0).mesh().tasks();
    there = PEERS.get(1).mesh().tasks();
  }

  @AfterAll
  static void stop() {
    PEERS.forEach(peer -> peer.system().terminate());
    PEERS.forEach(MeshOfOne::close);
  }

  @Override
  Mesh mesh(int peer) {
    return PEERS.get(peer).mesh();
  }

  /** Returns a handler that adds the id of its task to a list. */
  private static TaskHandler noting(List<String> starts) {
    return context -> {
      starts.add(context.id());
      return CompletableFuture.completedStage(new byte[0]);
    };
  }

  /** Returns {@code count} ids in ascending order, which belong to the ledgers in turn. */
  private static List<String> ids(String prefix, int count) {
    return IntStream.range(0, count)
        .mapToObj(i ->
            Stream.iterate("%s-%02d".formatted(prefix, i), id -> id + "x")
                .filter(id -> LedgerId.numberOf(id, LEDGERS) == i % LEDGERS)
                .findFirst()
                .orElseThrow())
        .toList();
  }

  private static String[] before(String id, List<String> ids) {
    return ids.subList(0, ids.indexOf(id)).toArray(String[]::new);
  }

  private static void enqueue(List<String> ids, Function<String, Task> task) throws Exception {
    List<Task> all = ids.stream().map(id -> task.apply(id).id(id)).toList();
    await(here.enqueueAll(all)).forEach(it -> assertEquals(Optional.empty(), it.refusal()));
  }

  private static Claim claim(String kind, int max, Duration wait) {
    return new Claim(
        "agent", Set.of(kind), Set.of(), Optional.empty(), max, wait, SOON, Optional.empty());
  }

  @Test
  void everyPeerReportsTheActivityOfAllLedgers() throws Exception {
    enqueue(ids("paint", 2 * LEDGERS), id -> Task.of("paint"));
    for (int i = 0; i < LEDGERS + 1; i++) {
      assertEquals(1, await(there.claims().claim(claim("paint", 1, SOON))).size());
    }
    for (MeshOfOne peer : PEERS) {
      ActivityReads reads =
          (ActivityReads) Peer.get(peer.system()).lifecycle().tasks().orElseThrow();
      KindActivity paint = await(reads.activity(List.of("paint"))).get(0);
      assertEquals(2 * LEDGERS, paint.hour().stream().mapToLong(Minute::growth).sum());
      assertEquals(List.of(new KindWorker("agent", true, LEDGERS + 1)), paint.workers());
    }
  }

  @Test
  void everyPeerFindsATaskInTheLedgerOfItsId() throws Exception {
    assertEquals(LEDGERS, Peer.get(PEERS.get(2).system()).state().directory().ledgers().size());
    for (String id : ids("route", LEDGERS)) {
      Task task = Task.of("echo").id(id).payload(id);
      assertEquals(id, await(here.submit(task)).value().asUtf8());
      assertEquals(TaskStatus.COMPLETED, await(there.get(id)).status());
      assertTrue(await(there.enqueue(task)).existing());
    }
  }

  @Test
  void refusesAnUnknownPredecessorInAnotherLedger() {
    List<String> ids = ids("orphan", 2);
    Task orphan = Task.of("note").id(ids.get(0)).after(ids.get(1));
    String why =
        assertThrows(InvalidTaskException.class, () -> await(here.enqueue(orphan))).getMessage();
    assertTrue(why.contains("submit '" + ids.get(1) + "' first"), why);
  }

  @Test
  void aChainThroughAllLedgersRunsInItsOrder() throws Exception {
    List<String> ids = ids("chain", 8);
    enqueue(ids, id -> Task.of("note").after(before(id, ids)));
    assertEquals(TaskStatus.COMPLETED, await(there.await(ids.get(7), SOON)).status());
    assertEquals(ids, STARTS.stream().filter(ids::contains).toList());
  }

  @Test
  void aLimitHoldsAcrossLedgers() throws Exception {
    AtomicInteger running = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    Executor later = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
    here.handle(
        "limited",
        context -> {
          most.accumulateAndGet(running.incrementAndGet(), Math::max);
          return CompletableFuture.runAsync(running::decrementAndGet, later)
              .thenApply(done -> new byte[0]);
        });
    enqueue(ids("limited", 8), id -> Task.of("limited").limit("one", 1).group("limited"));
    assertEquals(8, await(there.awaitGroup("limited", SOON)).completed());
    assertEquals(1, most.get());
  }

  @Test
  void anyLedgerWakesAWaitingClaim() throws Exception {
    for (String id : ids("woken", LEDGERS)) {
      CompletionStage<List<Claimed>> waiting =
          there.claims().claim(claim("late", 5, Duration.ofMinutes(5)));
      assertEquals(List.of(), await(there.claims().claim(claim("late", 5, Duration.ofMillis(20)))));
      await(here.enqueue(Task.of("late").id(id)));
      assertEquals(List.of(id), await(waiting).stream().map(Claimed::id).toList());
    }
  }

  @Test
  void aClaimByIdGetsATaskWhoseLimitsOtherLedgersCount() throws Exception {
    // The kinds differ, so that no claim makes up for another. One ledger counts the first limit.
    for (String id : ids("named", LEDGERS)) {
      await(
          here.enqueue(
              Task.of(id).id(id).limits(Task.Limit.of("narrow", 10), Task.Limit.of("wide", 20))));
      Claim byId =
          new Claim(
              "agent",
              Set.of(),
              Set.of(),
              Optional.of(id),
              1,
              Duration.ZERO,
              SOON,
              Optional.empty());
      Awaitility.await().until(() -> !await(there.claims().claim(byId)).isEmpty());
    }
  }

  @Test
  void anAbandonedClaimEndsAndTakesNoTask() throws Exception {
    CompletableFuture<Void> gone = new CompletableFuture<>();
    CompletionStage<List<Claimed>> waiting =
        there.claims().claim(claim("left", 1, Duration.ofMinutes(5)), gone);
    assertEquals(List.of(), await(there.claims().claim(claim("left", 1, Duration.ofMillis(20)))));
    gone.complete(null);
    assertEquals(List.of(), await(waiting));
    await(here.enqueue(Task.of("left")));
    assertEquals(1, await(there.claims().claim(claim("left", 1, SOON))).get(0).attempt());
  }

  @Test
  void aBackupIsRestoredWithAnotherNumberOfLedgers() throws Exception {
    List<String> ended = ids("ended", LEDGERS);
    List<String> open = ids("open", LEDGERS);
    enqueue(ended, id -> Task.of("echo").payload(id).group("kept"));
    await(here.awaitGroup("kept", SOON));
    enqueue(open, id -> Task.of("restored").after(before(id, open)).group("kept"));
    // The group of sessions comes after the ledgers, so the restore leaves a gap.
    await(PEERS.get(0).mesh().session());
    Path backup = PEERS.get(0).mesh().backUp(folder.resolve("backups"));

    List<String> progress = new CopyOnWriteArrayList<>();
    Restore.into(folder.resolve("restored"), "peer", backup, 3, progress::add);
    assertEquals("reading ledger " + LEDGERS + " of the backup", progress.get(LEDGERS - 1));
    assertTrue(
        progress.get(LEDGERS).matches("writing ledger 1 of 3; \\d+ of [1-9]\\d* tasks are copied"),
        progress.toString());
    try (MeshOfOne peer =
        MeshOfOne.start(folder.resolve("restored"), "mesh.replication.groups = 1")) {
      Tasks tasks = await(peer.mesh().ready()).tasks();
      assertEquals(3, Peer.get(peer.system()).state().directory().ledgers().size());
      assertEquals(new TaskGroup("kept", 4, 4, 0, 0, 0), await(tasks.group("kept")));
      for (String id : ended) {
        assertEquals(id, await(tasks.get(id)).result().orElseThrow().asUtf8());
      }
      List<String> order = new CopyOnWriteArrayList<>();
      tasks.handle("restored", noting(order));
      assertEquals(8, await(tasks.awaitGroup("kept", SOON)).completed());
      assertEquals(open, order);
      assertTrue(await(tasks.get(open.get(3))).token() > Integer.MAX_VALUE);
    }
  }

  @Test
  void aPauseAndAGroupCoverAllLedgers() throws Exception {
    assertEquals(List.of("sleep"), await(there.pause("sleep")));
    assertEquals(List.of("sleep"), await(here.paused()));
    enqueue(ids("paused", 8), id -> Task.of("sleep").payload("1ms").group("paused"));
    assertEquals(8, await(there.awaitGroup("paused", Duration.ofMillis(200))).open());
    CompletionStage<TaskGroup> ended = there.awaitGroup("paused", SOON);
    assertEquals(List.of(), await(here.resume("sleep")));
    assertEquals(new TaskGroup("paused", 0, 8, 0, 0, 0), await(ended));
  }

  @Test
  void cancelsAGroupThatSomeLedgersDoNotKnow() throws Exception {
    enqueue(ids("doomed", 3), id -> Task.of("nobody").group("doomed"));
    assertEquals(new TaskGroup("doomed", 0, 0, 0, 3, 0), await(there.cancelGroup("doomed")));
    assertEquals(
        Code.NOT_FOUND,
        assertThrows(TasksException.class, () -> await(there.group("none"))).code());
  }

  @Test
  void mergesThePagesOfAList() throws Exception {
    List<String> ids = ids("listed", 10);
    enqueue(ids, id -> Task.of("nobody").group("listed"));
    Optional<String> group = Optional.of("listed");
    Query first = new Query(Optional.empty(), 6, Optional.empty(), group);
    Query next = new Query(Optional.empty(), 6, Optional.of(ids.get(5)), group);
    assertEquals(ids.subList(0, 6), await(there.list(first)).stream().map(TaskView::id).toList());
    assertEquals(ids.subList(6, 10), await(there.list(next)).stream().map(TaskView::id).toList());
  }

  @Test
  void claimsGetEveryTaskOfEveryLedgerOnce() throws Exception {
    List<String> ids = ids("claimed", 8);
    enqueue(ids, id -> Task.of("outside").priority(-ids.indexOf(id) + 8));
    List<Preview> ready = await(there.claims().ready(Set.of("outside"), Optional.empty())).ready();
    assertEquals(ids, ready.stream().map(Preview::id).toList());
    List<String> done = new ArrayList<>();
    for (int request = 0; request < LEDGERS; request++) {
      for (Claimed task : await(there.claims().claim(claim("outside", 5, Duration.ZERO)))) {
        assertEquals(1, task.attempt());
        done.add(await(here.claims().complete(task.id(), task.token(), new byte[0])).id());
      }
    }
    assertEquals(ids, done.stream().sorted().toList());
  }

  @Test
  void severalPeersAgreeOnAResult() throws Exception {
    Task task = Task.of("echo").id(ids("agreed", LEDGERS).get(3)).payload("same").agree(2, 2);
    assertEquals("same", await(here.submit(task)).value().asUtf8());
  }
}
