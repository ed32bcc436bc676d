package dev.mesh.cli.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.migrate.Journal.Serialized;
import dev.mesh.persistence.machine.tasks.TaskImport;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The histories of a ledger that the {@link Sample} does not have. */
class OldLedgerTest {
  private final Summary summary = new Summary();

  /** A journal without snapshots, whose events are numbered from {@code first} on. */
  private record Events(long first, List<Serialized> events) implements Journal {
    @Override
    public long lastEvent(String persistenceId) {
      return first + events.size() - 1;
    }

    @Override
    public void replay(String persistenceId, ObjLongConsumer<Serialized> visitor) {
      for (int i = 0; i < events.size(); i++) {
        visitor.accept(events.get(i), first + i);
      }
    }

    @Override
    public long lastSnapshot(String persistenceId) {
      return 0;
    }

    @Override
    public Serialized snapshot(String persistenceId, long seqNr) {
      throw new AssertionError("there is no snapshot");
    }
  }

  @Test
  void remembersForgottenIdsAndRestartsTheRetention(@TempDir Path folder) throws IOException {
    OldLedger ledger =
        recover(
            1,
            submitted("gone"),
            cancelled("gone"),
            submitted("kept"),
            cancelled("kept"),
            event("Forgotten", Map.of("ids", List.of("gone"), "at", 3)));
    List<TaskRecord> tasks = ledger.tasks().stream().map(task -> task.toRecord(0)).toList();
    GroupId group = new GroupId(1);
    try (Store store = Store.open(folder, Draft.settings())) {
      TaskImport.write(store, group, tasks, ledger.forgotten(), 1000);
      EndedTasks ended = TaskMachine.open(store, group, Runnable::run).state().ended();
      assertTrue(ended.pageOf("gone") > 0);
      assertFalse(ended.isKept(ended.pageOf("gone")));
      assertTrue(ended.isKept(ended.pageOf("kept")));
      assertTrue(ended.firstPageAfter(999) <= ended.pageOf("kept"));
    }
    assertEquals(List.of(), summary.notes(true));
  }

  @Test
  void namesALedgerWhoseSnapshotIsElsewhere() throws IOException {
    OldLedger ledger = recover(7, cancelled("unknown"), submitted("open"));
    assertEquals(List.of("open"), ledger.tasks().stream().map(OldTask::id).toList());
    assertTrue(summary.notes(true).get(0).endsWith("lacks tasks of these ledgers: ledger"));
  }

  @Test
  void refusesEventsOfAnotherSerializer() {
    Serialized json = new Serialized("LedgerEvent$Cancelled", Bytes.utf8("{\"id\":\"x\"}"));
    CliException refusal = assertThrows(CliException.class, () -> recover(1, json));
    assertTrue(refusal.getMessage().contains("is not in CBOR"), refusal.getMessage());
  }

  private OldLedger recover(long first, Serialized... events) {
    return OldLedger.recover("ledger", List.of(new Events(first, List.of(events))), summary);
  }

  private static Serialized submitted(String id) throws IOException {
    Map<String, Object> task =
        Map.of(
            "id",
            id,
            "kind",
            "echo",
            "payload",
            new byte[] {1},
            "capabilities",
            List.of(),
            "placement",
            "AUCTION",
            "priority",
            0,
            "retries",
            0);
    return event("Submitted", Map.of("task", task, "at", 1));
  }

  private static Serialized cancelled(String id) throws IOException {
    return event("Cancelled", Map.of("id", id, "at", 2));
  }

  private static Serialized event(String kind, Map<String, Object> fields) throws IOException {
    byte[] cbor = new ObjectMapper(new CBORFactory()).writeValueAsBytes(fields);
    return new Serialized("dev.mesh.task.LedgerEvent$" + kind, Bytes.wrap(cbor));
  }
}
