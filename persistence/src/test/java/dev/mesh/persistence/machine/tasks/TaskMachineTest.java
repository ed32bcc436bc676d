package dev.mesh.persistence.machine.tasks;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotReader.Chunk;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TaskMachineTest {
  private static final GroupId GROUP = new GroupId(17);
  private static final PeerId CALLER = new PeerId("caller");
  private static final Executor HERE = Runnable::run;
  private static final DeskSettings SETTINGS =
      new DeskSettings(1 << 20, 1 << 20, 60_000, 60_000, 1 << 20, 100, 1_000, 2_000);
  private static final Moment NOW = new Moment(1_000, 0);

  @TempDir Path folder;
  private long calls;

  /**
   * Passes a call to a {@link Desk}, which turns calls into log entries, and applies the resulting
   * entry.
   */
  private void apply(TaskMachine machine, Call call) {
    Desk desk =
        new Desk(
            machine.state(),
            LedgerId.ONLY,
            SETTINGS,
            new HashPlacement(Ring.of(Map.of())),
            bound -> 0,
            NOW);
    desk.receive(CALLER, call, NOW);
    desk.takeEntry().ifPresent(entry -> machine.apply(machine.appliedIndex() + 1, List.of(entry)));
  }

  private void submit(TaskMachine machine, String id) {
    Bytes requirement = new Requirement("work", Set.of(), Way.AUCTION).toBytes();
    TaskSpec spec =
        new TaskSpec(
            requirement,
            0,
            0,
            0,
            Long.MAX_VALUE,
            Predecessors.NONE,
            Optional.empty(),
            Optional.of("all"));
    TaskContent content = TaskContent.of(spec, Bytes.utf8("payload of " + id));
    apply(machine, new Call.Submit(++calls, id, content, false));
  }

  private void cancel(TaskMachine machine, String id) {
    apply(machine, new Call.Cancel(++calls, id));
  }

  private static Answer ask(TaskMachine machine, Call call) {
    BinaryWriter query = new BinaryWriter(64);
    TaskCodec.write(call, query);
    Bytes answer = machine.query(query.done()).toCompletableFuture().join();
    return TaskCodec.readAnswer(new BinaryReader(answer));
  }

  private static Phase phase(TaskMachine machine, String id) {
    return assertInstanceOf(Answer.Found.class, ask(machine, new Call.Get(0, id, 0)))
        .task()
        .phase();
  }

  private static List<String> list(TaskMachine machine, Optional<Phase> phase) {
    Call call =
        new ListCall.ListTasks(
            0, new ListCall.Filter(phase, 10, Optional.empty(), Optional.of("all")));
    return assertInstanceOf(Answer.Listed.class, ask(machine, call)).tasks().stream()
        .map(task -> task.record().id())
        .toList();
  }

  private TaskMachine open(Store store) {
    return TaskMachine.open(store, GROUP, HERE);
  }

  @Test
  void passesADiscardAtItsEntryAloneAndStoresThatEntryAtOnce() {
    List<Discard> discards = List.of(new Discard(GROUP, 2, "x"), new Discard(GROUP, 2, "y"));
    List<List<String>> passed = new ArrayList<>();
    TaskMachine.Rules recording =
        (state, entry, level, discarded) -> {
          passed.add(discarded);
          return state.apply(entry, level, discarded);
        };
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = TaskMachine.open(store, GROUP, HERE, discards, recording);
      for (String id : List.of("a", "b", "c")) {
        machine.whenWritable().toCompletableFuture().join();
        submit(machine, id);
      }

      assertEquals(List.of(List.of(), List.of("x", "y"), List.of()), passed);
      assertEquals(2, TaskMachine.open(store, GROUP, HERE, discards, recording).appliedIndex());
    }
  }

  @Test
  void refusesACheckpointThatHasPassedAnEntryWithoutItsDiscard() {
    List<Discard> discards = List.of(new Discard(GROUP, 1, "a"));
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "a");
      machine.requestSnapshot(false);
      store.write(new Batch(), Store.Durability.SYNCED).toCompletableFuture().join();

      StoreException refusal =
          assertThrows(
              StoreException.class,
              () -> TaskMachine.open(store, GROUP, HERE, discards, TaskMachine.Rules.OWN));
      assertTrue(refusal.getMessage().endsWith("entry 1 without the discard of task 'a'"));
    }
  }

  @Test
  void storesNothingOfAnEntryThatItCanReadOnlyInPart() {
    LedgerEntry entry = new LedgerEntry(64);
    entry.add(new Change.Pause("work", true));
    Bytes longer =
        new BinaryWriter(64)
            .append(entry.toBytes(Stamp.ZERO, LedgerId.ONLY))
            .u8(99)
            .text("")
            .done();
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "t");
      assertThrows(UnreadableCommandException.class, () -> machine.apply(2, List.of(longer)));
      assertThrows(IllegalStateException.class, () -> machine.advance(2));
      machine.requestSnapshot(true);
      assertEquals(1, machine.appliedIndex());
      assertEquals(0, machine.storedIndex());
    }
  }

  @Test
  void restoresTheLastCheckpointAfterARestart() {
    long stored;
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "open");
      submit(machine, "ended");
      cancel(machine, "ended");
      apply(machine, new OperatorCall.SetPaused(++calls, "work", true));
      machine.requestSnapshot(false);
      stored = machine.storedIndex();
      submit(machine, "later");
    }
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      assertEquals(stored, machine.appliedIndex());
      assertEquals(Phase.QUEUED, phase(machine, "open"));
      assertEquals(Phase.CANCELLED, phase(machine, "ended"));
      assertEquals(List.of("ended", "open"), list(machine, Optional.empty()));
      assertEquals(List.of("open"), list(machine, Optional.of(Phase.QUEUED)));
      assertEquals(List.of("work"), machine.state().paused());
    }
  }

  @Test
  void aCheckpointDeletesTheRowsOfEndedTasks() {
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "t");
      machine.requestSnapshot(false);
      cancel(machine, "t");
      await()
          .until(() -> {
            machine.requestSnapshot(false);
            return machine.storedIndex() == machine.appliedIndex();
          });
    }
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      assertEquals(List.of(), list(open(store), Optional.of(Phase.QUEUED)));
      assertEquals(Phase.CANCELLED, phase(open(store), "t"));
    }
  }

  @Test
  void installsTheSnapshotOfAnotherReplica() {
    try (Store store = Store.open(folder.resolve("a"), StoreFixtures.settings());
        Store other = Store.open(folder.resolve("b"), StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "t");
      submit(machine, "ended");
      cancel(machine, "ended");
      machine.requestSnapshot(false);
      submit(machine, "later");
      TaskMachine copy = open(other);
      submit(copy, "replaced");
      await()
          .untilAsserted(() -> {
            transfer(machine, copy);
            assertEquals(machine.storedIndex(), copy.appliedIndex());
          });
      assertEquals(List.of("ended", "t"), list(copy, Optional.empty()));
    }
  }

  @Test
  void storesABacklogOnItsOwnAndListsItNewestFirst() {
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      TaskMachine machine = open(store);
      submit(machine, "first");
      TaskContent content = machine.state().openTask("first").orElseThrow().content();
      for (int index = 2; index <= 6; index++) {
        LedgerEntry entry = new LedgerEntry(0);
        for (int i = 0; i < 1_000; i++) {
          entry.add(new Change.Submit("t" + index + "-" + (1_000 + i), content, Optional.empty()));
        }
        machine.apply(
            index, List.of(entry.toBytes(new Stamp(1_000 + index, 1_000), LedgerId.ONLY)));
      }
      assertEquals(5, machine.storedIndex());
    }
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      ListCall.ByTime newest = new ListCall.ByTime(Optional.of("work"), 0, Long.MAX_VALUE, true, 0);
      ListCall.Filter filter =
          new ListCall.Filter(
              Optional.empty(), 2, Optional.empty(), Optional.empty(), Optional.of(newest));

      Answer.Listed list = (Answer.Listed) ask(open(store), new ListCall.ListTasks(0, filter));

      assertEquals(
          List.of("t5-1999", "t5-1998"),
          list.tasks().stream().map(it -> it.record().id()).toList());
    }
  }

  private static void transfer(TaskMachine from, TaskMachine to) {
    SnapshotWriter writer = to.beginInstall();
    try (SnapshotReader reader = from.openSnapshot()) {
      Chunk chunk;
      do {
        chunk = reader.read(writer.nextOffset(), 100);
        writer.write(writer.nextOffset(), chunk.bytes()).toCompletableFuture().join();
      } while (!chunk.last());
    }
    writer.finish(Bytes.EMPTY).toCompletableFuture().join();
  }
}
