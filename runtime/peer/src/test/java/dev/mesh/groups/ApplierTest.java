package dev.mesh.groups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ApplierTest extends ThreeReplicas {
  private static final int ENTRIES = 12;
  private static final long ENTRY_NANOS = TimeUnit.MILLISECONDS.toNanos(11);

  /** The applied index after each turn. */
  private final List<Long> turns = new CopyOnWriteArrayList<>();

  private Applier applier;

  @Test
  void appliesSlowEntriesInSeveralTurnsOfTheLoop() {
    apply(ENTRY_NANOS, entries -> turns.add(applier.apply(entries)));
    assertTrue(turns.size() >= ENTRIES / 2, turns::toString);
  }

  @Test
  void endsTheTurnAfterASlowEntryThatHasComeAlone() {
    apply(2 * ENTRY_NANOS, entries -> entries.forEach(it -> turns.add(applier.apply(List.of(it)))));
    assertEquals(1, turns.get(ENTRIES - 1), turns::toString);
  }

  /** Hands the entries over in one task of the loop, and waits until all are applied. */
  private void apply(long entryNanos, Consumer<List<Entry>> handOver) {
    stores.put(A, Store.open(folder, new StoreSettings(1 << 20, 1 << 20, 16 << 20, 16 << 20)));
    StateMachine machine = new KeyValueMachine(stores.get(A), GROUP).takes(entryNanos);
    ClientRequests clients =
        new ClientRequests(
            machine, settings(), new LocalReplica(settings().calls(), call -> {}), () -> 1);
    Bytes batch = CommandBatch.join(List.of(Bytes.utf8("k=1")));
    List<Entry> entries =
        LongStream.rangeClosed(1, ENTRIES)
            .mapToObj(index -> new Entry(index, 1, EntryType.COMMANDS, batch))
            .toList();

    EventLoop loop = EventLoop.of(kit.system()).join();
    loop.execute(() -> {
      applier =
          new Applier(
              machine, clients, FeatureGate.THIS_BUILD, 0, () -> turns.add(applier.resume()));
      handOver.accept(entries);
    });

    await().until(() -> turns.contains((long) ENTRIES));
  }
}
