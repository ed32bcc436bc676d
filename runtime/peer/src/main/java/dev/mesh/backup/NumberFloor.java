package dev.mesh.backup;

import dev.mesh.lock.service.LockService;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.MemoryTotals;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The number above which fencing tokens, versions and positions continue after a restore or {@code
 * mesh forget}. The lost writes have used numbers that nobody knows, so the floor is the time of
 * the loss in microseconds. That is high enough, because no group issues a million numbers a
 * second.
 *
 * <p>Every release since 0.3 applies these commands, so they need no feature level.
 */
public record NumberFloor(long lossMillis) {
  long value() {
    return TimeUnit.MILLISECONDS.toMicros(lossMillis);
  }

  List<Bytes> ofLocks() {
    return List.of(new LockCommand.RaiseTokens(value()).toBytes());
  }

  List<Bytes> ofSlices() {
    return List.of(
        new MemoryCommand.RaiseRevision(value()).encode(),
        new JournalCommand.RaiseNumbers(value()).encode());
  }

  List<Bytes> ofLedger(long wallMillis) {
    LedgerEntry entry = new LedgerEntry(0);
    entry.add(new Change.RaiseTokens(value()));
    return List.of(entry.toUnstampedBytes(wallMillis));
  }

  /**
   * Returns the source of the commands that a running group still needs to reach this floor; empty
   * if the group issues no numbers to clients. Use the source on the machine's thread.
   */
  public Optional<Supplier<CompletionStage<List<Bytes>>>> missingIn(
      GroupId group, String name, StateMachine machine) {
    if (name.equals(Directory.LEDGER)) {
      return Optional.of(
          () -> CompletableFuture.completedStage(missingInLedger(((TaskMachine) machine).state())));
    } else if (name.equals(LockService.GROUP)) {
      return Optional.of(
          () -> CompletableFuture.completedStage(ofLocks())); // a repeat does nothing
    } else if (name.isEmpty() && !group.equals(GroupId.META)) {
      return Optional.of(() -> missingInSlices(machine));
    }
    return Optional.empty();
  }

  private List<Bytes> missingInLedger(LedgerState ledger) {
    return ledger.latestToken() < value() ? ofLedger(ledger.stamp().wall()) : List.of();
  }

  /** Asks only the memory, because one entry raises both the memory and the journal. */
  private CompletionStage<List<Bytes>> missingInSlices(StateMachine machine) {
    return machine
        .query(new MemoryQuery.Totals().encode())
        .thenApply(it -> MemoryTotals.decode(it).revision() < value() ? ofSlices() : List.of());
  }
}
