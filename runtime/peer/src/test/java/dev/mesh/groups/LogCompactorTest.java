package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what time does to a log below {@code log-bytes-in-heap}. */
class LogCompactorTest {
  private Store store;
  private KeyValueMachine machine;
  private Duration now = Duration.ZERO;

  @BeforeEach
  void open(@TempDir Path folder) {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
    machine = new KeyValueMachine(store, GroupId.META);
    machine.advance(1);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private LogCompactor compactorOfLogWith(int bytes) {
    Recovery log = new Recovery(Membership.of(ThreeReplicas.ALL));
    log.add(new LogRecord.TermAndVote(new HardState(1, Optional.empty())));
    log.add(
        new LogRecord.Appended(
            List.of(new Entry(1, 1, EntryType.COMMANDS, Bytes.wrap(new byte[bytes])))));
    GroupSettings settings =
        GroupSettings.of(CheckedConfig.section(ConfigFactory.load(), "mesh.replication"));
    Raft raft =
        new Raft(
            ThreeReplicas.A,
            Membership.FIRST_INCARNATION,
            settings.raft(),
            log.recovered(ReplicaOpener.appliedMark(machine, log)),
            bound -> 0);
    return new LogCompactor(raft, machine, settings, () -> 3_000, () -> now.toNanos());
  }

  @Test
  void compactsALogThatStaysLong() {
    LogCompactor compactor = compactorOfLogWith(600 << 10);
    assertFalse(compactor.isNeeded());
    now = Duration.ofSeconds(15);
    assertTrue(compactor.isNeeded());
    assertEquals(Optional.of(new Input.Compact(1, 1_000)), compactor.nextCompaction());
    assertFalse(compactor.isNeeded());
  }

  @Test
  void keepsAShortLogButAsksTheMachineToStoreItsChanges() {
    LogCompactor compactor = compactorOfLogWith(100);
    assertFalse(compactor.isNeeded());
    now = Duration.ofHours(1);
    machine.setStoring(false);
    assertFalse(compactor.isNeeded());
    now = now.plusMinutes(5);
    assertTrue(compactor.isNeeded());
    assertEquals(Optional.empty(), compactor.nextCompaction());
    assertFalse(compactor.isNeeded());
  }
}
