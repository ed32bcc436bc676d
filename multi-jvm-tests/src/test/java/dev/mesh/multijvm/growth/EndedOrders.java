package dev.mesh.multijvm.growth;

import com.typesafe.config.ConfigFactory;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.StoredState;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Writes the data folder of a peer that keeps very many ended orders. A peer runs a few hundred
 * orders. Their records then get other ids and payloads, and go through the code with which the
 * ledger keeps an ended task, so they have all their rows. Their children are not copied.
 */
final class EndedOrders {
  private static final int PAYLOAD_BYTES = 256;
  private static final int MIN_ORIGINALS = 99;

  /** The version of the ledger's rows. */
  private static final int ROW_FORMAT = 4;

  private EndedOrders() {}

  /** Writes the orders with the numbers below {@code count}. */
  static void write(Path folder, int count) {
    int originals = runOriginals(folder);
    try (Store store = Store.open(folder, StoreSettings.of(ConfigFactory.load()))) {
      GroupId group = ledgerIn(store);
      LedgerState state = TaskMachine.open(store, group, Runnable::run).state();
      // The rules of the feature level hold only once an entry has begun.
      state.apply(new LedgerEntry(0).toBytes(state.stamp(), LedgerId.ONLY));
      GroupStore rows = GroupStore.open(store, group, ROW_FORMAT);
      List<TaskRecord> models = new ArrayList<>();
      for (int number = 0; number < MIN_ORIGINALS; number++) {
        models.add(state.kept().findWhole(OrderPeer.idOf(number)).orElseThrow());
      }
      for (int number = originals; number < count; number++) {
        TaskRecord copy = copy(models.get(number % MIN_ORIGINALS), number);
        state.kinds().add(OrderPeer.ORDER.name(), copy);
        state.kept().add(TaskRow.of(copy, state.stamp().steady()), copy);
        if (state.checkpointUrgency() >= 1) {
          store(state, rows);
        }
      }
      store(state, rows);
    }
  }

  /** Runs orders until a checkpoint has the models, and returns their number. */
  private static int runOriginals(Path folder) {
    try (OrderPeer peer =
        new OrderPeer(folder, Duration.ofDays(90), "mesh.replication.log-bytes-in-heap = 1 MiB")) {
      GroupId group = ledgerIn(peer.store());
      int number = 0;
      while (number <= MIN_ORIGINALS) {
        run(peer, number++);
      }
      long before = StoredState.read(peer.store(), group).appliedIndex();
      while (StoredState.read(peer.store(), group).appliedIndex() == before) {
        run(peer, number++);
      }
      return number;
    }
  }

  private static void run(OrderPeer peer, int number) {
    peer.start(number, PAYLOAD_BYTES);
    peer.decide(number);
    peer.awaitEnd(number);
  }

  private static GroupId ledgerIn(Store store) {
    return PeerMetadata.directory(store).orElseThrow().ledger();
  }

  private static TaskRecord copy(TaskRecord model, int number) {
    byte[] payload = new byte[model.content().payload().length()];
    new Random(number).nextBytes(payload);
    return new TaskRecord(
            OrderPeer.idOf(number),
            model.content(),
            model.order(),
            model.submittedAt() + number / MIN_ORIGINALS,
            model.award(),
            model.tries(),
            model.history(),
            model.end(),
            model.storedSeed(),
            model.stop())
        .withData(Bytes.wrap(payload), model.history());
  }

  private static void store(LedgerState state, GroupStore rows) {
    GroupChanges changes = rows.changes();
    state.checkpoint((key, value) ->
        value.ifPresentOrElse(
            it -> changes.put(key.array(), it), () -> changes.delete(key.array())));
    rows.commitUpTo(rows.appliedIndex(), changes);
    rows.barrier().toCompletableFuture().join();
    state.checkpointWritten();
  }
}
