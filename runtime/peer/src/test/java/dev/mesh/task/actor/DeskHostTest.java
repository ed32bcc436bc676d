package dev.mesh.task.actor;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.LeaderService;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.DamagedRowException;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.LedgerStall.Cause;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.Task;
import dev.mesh.task.ledger.TaskContents;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a ledger's leader proposes entries, and what it reports if they are not committed. */
class DeskHostTest {
  private static final PeerId SELF = new PeerId("self");
  private static final DeskSettings SETTINGS =
      new DeskSettings(1 << 20, 1 << 20, 60_000, 60_000, 1 << 20, 100, 1_000, 2_000);
  private static final Moment NOW = new Moment(1_000, 0);

  @TempDir Path folder;

  private final List<Runnable> rounds = new ArrayList<>();
  private long nowMillis;
  private long lastCall = 1;
  private Store store;
  private TaskMachine machine;
  private DeskHost host;

  @BeforeEach
  void open() {
    store = Store.open(folder, new StoreSettings(1 << 20, 1 << 20, 16 << 20, 16 << 20));
    machine = TaskMachine.open(store, new GroupId(2), Runnable::run);
    host = new DeskHost(machine, SETTINGS, () -> nowMillis);
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** Begins to lead, and lets the desk get a call that needs an entry. */
  private void lead(BiConsumer<Bytes, LeaderService.Proposal> log) {
    host.begin(
        new LeaderService.Log() {
          @Override
          public void propose(Bytes command, LeaderService.Proposal proposal) {
            log.accept(command, proposal);
          }

          @Override
          public void confirmLeadership(Runnable onConfirmed) {
            rounds.add(onConfirmed);
          }

          @Override
          public void reportDamage(DamagedRowException damage) {
            throw damage;
          }
        },
        1);
    host.open(LedgerId.ONLY, new HashPlacement(Ring.of(Map.of())), NOW);
    host.desk().orElseThrow().receive(SELF, new OperatorCall.SetPaused(1, "work", true), NOW);
  }

  private Optional<Cause> stallAfter31Seconds() {
    for (int second = 0; second <= 31; second++) {
      nowMillis += 1_000;
      host.propose();
      host.checkProgress();
    }
    return host.stall(SELF, 0).map(LedgerStall::cause);
  }

  private void commit(Bytes entry, LeaderService.Proposal proposal) {
    proposal.accepted();
    proposal.applied(
        machine.apply(machine.appliedIndex() + 1, Build.LATEST_LEVEL, List.of(entry)).get(0));
  }

  /** Submits awaited tasks of one key until one lingers, and returns the id of that task. */
  private String submitUntilOneLingers() {
    Desk desk = host.desk().orElseThrow();
    TaskContent content = TaskContents.of(Task.of("work").key("k"));
    while (++lastCall < 1_000) {
      String id = "k~" + lastCall;
      desk.receive(SELF, new Call.Submit(lastCall, id, content, true), NOW);
      host.propose();
      if (desk.canLinger()) {
        return id;
      }
    }
    throw new AssertionError("no submission has lingered");
  }

  /** Without a worker or ticks, only the host's own timer can end the wait. */
  @Test
  void commitsALingeringSubmissionAlthoughTheHeadOfItsKeyNeverEnds() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      EventLoop loop = EventLoop.of(kit.system()).join();
      lead(this::commit);
      for (int round = 0; round < 2; round++) {
        String id =
            CompletableFuture.supplyAsync(
                    () -> {
                      host.attach(() -> {});
                      String lingering = submitUntilOneLingers();
                      host.attach(host::propose);
                      return lingering;
                    },
                    loop)
                .join();

        await().until(() -> loop.submit(() -> machine.state().isKnown(id)).get());
      }
    } finally {
      kit.shutdownTestKit();
    }
  }

  /** Without ticks, only the host's own timer can bring the entry. */
  @Test
  void endsATaskAtItsDeadlineWithoutATick() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      EventLoop loop = EventLoop.of(kit.system()).join();
      lead(this::commit);
      Desk desk = host.desk().orElseThrow();
      Moment deadline = new Moment(NOW.wall() + 30, NOW.monotonic() + 30);
      Task task = Task.of("work").deadline(Instant.ofEpochMilli(deadline.wall()));
      CompletableFuture.runAsync(
              () -> {
                desk.receive(SELF, new Call.Submit(2, "t", TaskContents.of(task), false), NOW);
                host.propose();
                assertEquals(1, machine.state().kinds().openTasks());
                host.attach(() -> {
                  desk.advance(deadline);
                  loop.execute(host::propose);
                });
              },
              loop)
          .join();

      await().until(() -> loop.submit(() -> machine.state().kinds().openTasks() == 0).get());
    } finally {
      kit.shutdownTestKit();
    }
  }

  private void answer(long call) {
    host.gate().received(SELF, new Call.Seal(call));
    host.gate().answered(SELF, List.of(new Answer.Sealed(call)));
  }

  @Test
  void takesACommitAsProofOnlyForTheCallsBeforeItsProposal() {
    List<Runnable> commits = new ArrayList<>();
    lead((entry, proposal) -> commits.add(() -> commit(entry, proposal)));
    answer(1);
    host.propose();
    answer(2);

    commits.get(0).run();

    assertEquals(Map.of(SELF, List.of(new Answer.Sealed(1))), host.gate().takeAnswers());
  }

  @Test
  void takesARoundAsProofOnlyForTheDeskThatBeganIt() {
    for (long call = 1; call <= 2; call++) {
      host.end();
      lead(this::commit);
      answer(call);
      host.confirmLeadership();
    }

    rounds.get(0).run();
    assertEquals(Map.of(), host.gate().takeAnswers());
    rounds.get(1).run();
    assertEquals(Map.of(SELF, List.of(new Answer.Sealed(2))), host.gate().takeAnswers());
  }

  @Test
  void reportsNothingWhileTheLogCommits() {
    lead(this::commit);

    assertEquals(Optional.empty(), stallAfter31Seconds());
    assertTrue(machine.appliedIndex() > 0);
  }

  @Test
  void reportsALogWithoutRoom() {
    lead((entry, proposal) -> proposal.refused("the disk is full"));

    assertEquals(Optional.of(Cause.NO_ROOM), stallAfter31Seconds());
  }

  @Test
  void reportsUncommittedEntriesAsLongAsItLeads() {
    lead((entry, proposal) -> proposal.accepted());
    assertEquals(Optional.of(Cause.NOT_COMMITTED), stallAfter31Seconds());

    host.end();
    assertEquals(Optional.empty(), stallAfter31Seconds());
  }

  @Test
  void dropsTheDeskThatHasMadeATooLargeEntryAndAsksForAnother() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      CompletableFuture<Boolean> needsDesk = new CompletableFuture<>();
      lead((entry, proposal) -> proposal.tooLarge(entry.length(), 1));
      host.attach(() -> needsDesk.complete(host.needsDesk()));
      EventLoop.of(kit.system()).join().execute(host::propose);

      assertTrue(needsDesk.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join());
    } finally {
      kit.shutdownTestKit();
    }
  }
}
