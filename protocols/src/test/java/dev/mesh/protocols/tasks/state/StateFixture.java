package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The state of a ledger without a desk. A test writes the entries itself, so it can write those
 * that only a deposed or slow leader would.
 */
final class StateFixture {
  static final WorkerId WORKER = new WorkerId(new PeerId("a"), 1);

  /** The wall clock is so far ahead of the steady one. */
  static final long OFFSET = 7_000;

  /** After more tasks than this, the invariants are checked only at restarts. */
  private static final int MAX_CHECKED = 20;

  /** A lot has room for 4 small tasks. */
  static final LedgerBounds SMALL =
      new LedgerBounds(
          100,
          1 << 20,
          10,
          1_000,
          1 << 17,
          1 << 18,
          4,
          64,
          4,
          100,
          2,
          4_096,
          100,
          100,
          LedgerBounds.DEFAULT.largeBytes(),
          LedgerBounds.DEFAULT.streamBytes());

  private final LedgerBounds bounds;
  MemoryRows disk = new MemoryRows();
  LedgerState state;
  LedgerId ledger = LedgerId.ONLY;
  int level = Build.LEVEL_2;
  long now = 100_000;

  StateFixture(LedgerBounds bounds) {
    this.bounds = bounds;
    this.state = new LedgerState(disk, bounds);
  }

  /** Applies an entry, and returns the verdict of its last change. */
  Verdict apply(Consumer<LedgerEntry> changes) {
    LedgerEntry entry = new LedgerEntry(0);
    changes.accept(entry);
    Bytes verdicts = state.apply(entry.toBytes(new Stamp(wall(), now), ledger), level, List.of());
    if (state.order <= MAX_CHECKED) {
      state.checkInvariants();
    }
    return LedgerEntry.verdict(verdicts, entry.size() - 1);
  }

  long wall() {
    return now + OFFSET;
  }

  void restart() {
    disk.store(state);
    state = new LedgerState(disk, bounds);
    state.checkInvariants();
  }

  static TaskContent task(Optional<Limit> limit, String... after) {
    Bytes requirement = new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes();
    Predecessors others = new Predecessors(List.of(after), false);
    return TaskContent.of(
        new TaskSpec(requirement, 0, 0, 0, Long.MAX_VALUE, others, limit, Optional.of("g")),
        Bytes.utf8("input"));
  }

  Verdict submit(String id, String... after) {
    return apply(
        it -> it.add(new Change.Submit(id, task(Optional.empty(), after), Optional.empty())));
  }

  Verdict submit(String id, Limit limit) {
    return apply(it -> it.add(new Change.Submit(id, task(Optional.of(limit)), Optional.empty())));
  }

  Verdict tryAward(String id) {
    return apply(it -> it.add(new Change.Award(id, WORKER)));
  }

  /** Awards a waiting task, and returns its fencing token. */
  long award(String id) {
    assertEquals(Verdict.DONE, tryAward(id));
    return row(id).record().award().orElseThrow().token();
  }

  /** Submits and awards a task, and returns its fencing token. */
  long start(String id) {
    submit(id);
    return award(id);
  }

  Verdict end(String id, long token, Status how) {
    return apply(
        it -> it.add(new Change.End(id, token, new End(how, Bytes.utf8("of " + id), 0, wall()))));
  }

  Verdict record(String id, long token, StepCommand... commands) {
    return apply(it -> it.add(new Change.CarryOut(id, token, List.of(commands))));
  }

  TaskRow row(String id) {
    return state.find(id).orElseThrow();
  }

  /** Returns the history of an open task as {@code NAME=VALUE}, for the names with a prefix. */
  List<String> history(String id, String prefix) {
    return row(id).record().history().entries().stream()
        .filter(it -> it.name().startsWith(prefix))
        .map(it -> it.name() + "=" + it.result().asUtf8())
        .toList();
  }

  /** Applies an entry of data format 4. */
  void applyUnstamped(Consumer<LedgerEntry> changes) {
    LedgerEntry entry = new LedgerEntry(0);
    changes.accept(entry);
    state.apply(entry.toUnstampedBytes(wall()));
  }

  /** Applies entries until no work is left, and returns their number. */
  int finishWork() {
    int entries = 0;
    for (; state.hasWorkLeft(); entries++) {
      assertTrue(entries < 100, "the work never ends");
      apply(it -> it.add(new Change.Sweep()));
      restart();
    }
    return entries;
  }

  /** Goes on with a copy of the ledger, as after a restore. */
  void restore() {
    disk = new MemoryRows();
    LedgerState copy = new LedgerState(disk, bounds);
    new Redistribution(List.of(state), copy, ledger, () -> disk.store(copy)).run(0);
    state = new LedgerState(disk, bounds);
    state.checkInvariants();
  }
}
