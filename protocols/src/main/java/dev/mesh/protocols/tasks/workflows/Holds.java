package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * What holds the clean-up of a task back, from level 2 on. Times are by the steady clock.
 *
 * <table>
 *   <caption>The holds on the clean-up of a task</caption>
 *   <tr><th>hold</th><th>ends with</th></tr>
 *   <tr><td>its own stopped run, or that of a child without a clean-up</td>
 *       <td>the last report of the run, or after {@value #RUN_MILLIS} ms</td></tr>
 *   <tr><td>a child that is yet to be cancelled, or the clean-up of a child</td>
 *       <td>any end of that task</td></tr>
 *   <tr><td>an estate in {@link Children}</td><td>its last lot</td></tr>
 * </table>
 *
 * <p>A child's clean-up has holds of its own, so the rule reaches any depth. A hold may be older
 * than the stop of its task. The holds only move the start time of the clean-up, and are counted,
 * so that each takes a fixed amount of work.
 *
 * <p>A task that an operator runs again takes the place of its own clean-up here, see {@link
 * #awaitEarlierRun}.
 */
public final class Holds {
  /** How long a clean-up waits for a stopped run, so that it does not overtake that run's step. */
  static final long RUN_MILLIS = 30_000;

  /** How long a clean-up waits in all. */
  static final long MAX_MILLIS = 600_000;

  /**
   * A task or its stopped run, which holds a clean-up back.
   *
   * @param waiter the task whose clean-up waits
   * @param token the fencing token of the run; 0 for an open task
   */
  private record Hold(String waiter, long token, long until) {
    boolean isRun() {
      return token != 0;
    }

    Bytes toBytes() {
      return new BinaryWriter(64).text(waiter).i64(token).i64(until).done();
    }

    static Hold fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Hold(in.text(), in.i64(), in.i64());
    }
  }

  /**
   * The holds on the clean-up of one task.
   *
   * @param cleanup the id of that clean-up, while it is open
   * @param latest when the clean-up begins in any case
   * @param runsUntil when the last hold of a run is over
   */
  public record Tally(Optional<String> cleanup, long latest, int tasks, int runs, long runsUntil) {
    private static final Tally NONE = new Tally(Optional.empty(), 0, 0, 0, 0);

    private Tally plus(Hold hold, int sign) {
      return hold.isRun()
          ? new Tally(cleanup, latest, tasks, runs + sign, Math.max(runsUntil, hold.until()))
          : new Tally(cleanup, latest, tasks + sign, runs, runsUntil);
    }

    private Tally with(Optional<String> otherCleanup, long otherLatest) {
      return new Tally(otherCleanup, otherLatest, tasks, runs, runsUntil);
    }

    private Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(64).optionalText(cleanup).i64(latest);
      return out.i32(tasks).i32(runs).i64(runsUntil).done();
    }

    private static Tally fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Tally(in.optionalText(), in.i64(), in.i32(), in.i32(), in.i64());
    }
  }

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final TaskStore tasks;
  private final RoundRobinJobs holds;
  private final RoundRobinJobs tallies;

  Holds(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.tasks = tasks;
    this.holds = new RoundRobinJobs(rows, Table.HOLDS);
    this.tallies = new RoundRobinJobs(rows, Table.HOLD_TALLIES);
  }

  // ---- reading

  private Optional<Hold> holdOf(String id) {
    return holds.get(id).map(Hold::fromBytes);
  }

  private Tally tallyOf(String waiter) {
    return tallies.get(waiter).map(Tally::fromBytes).orElse(Tally.NONE);
  }

  /** Returns the task whose clean-up waits for the end of this open task. */
  Optional<String> waiterForTask(String id) {
    return holdOf(id).filter(it -> !it.isRun()).map(Hold::waiter);
  }

  /** Returns the task whose clean-up waits for this stopped run. */
  public Optional<String> waiterForRun(String id, long token) {
    return holdOf(id).filter(it -> it.isRun() && it.token() == token).map(Hold::waiter);
  }

  /** Returns whether a task was stopped, and its last run may still work. */
  public boolean isStopping(String id) {
    return holdOf(id).filter(Hold::isRun).isPresent();
  }

  /** Returns the open clean-up of a task. */
  Optional<String> cleanupOf(String stopped) {
    return tallyOf(stopped).cleanup();
  }

  /** Returns the holds on a task, if that task is a clean-up. */
  public Optional<Tally> on(String cleanup) {
    return Optional.of(tallyOf(stoppedBefore(cleanup)))
        .filter(it -> it.cleanup().equals(Optional.of(cleanup)));
  }

  /** Returns the holds that keep a task from its first run, or from the run after a repair. */
  public Optional<Tally> delaying(TaskRow task) {
    return awaitsEarlierRun(task.id())
        ? Optional.of(tallyOf(task.id()))
        : on(task.id()).filter(any -> task.record().award().isEmpty());
  }

  private boolean awaitsEarlierRun(String id) {
    return tallyOf(id).cleanup().equals(Optional.of(id));
  }

  private static String stoppedBefore(String cleanup) {
    return cleanup.substring(0, Math.max(0, cleanup.lastIndexOf(':')));
  }

  // ---- changing

  /** Lets the clean-up of {@code waiter} wait for the end of an open task. */
  void addTask(String waiter, String id) {
    replace(id, Optional.of(new Hold(waiter, 0, 0)));
  }

  /** Lets the clean-up of {@code waiter} wait for a run that is stopped now. */
  void addRun(String waiter, String id, long token) {
    replace(id, Optional.of(new Hold(waiter, token, entry.steady() + RUN_MILLIS)));
  }

  /** Ends the hold of a task or of its run. */
  void release(String id) {
    boolean isRun = isStopping(id);
    replace(id, Optional.empty());
    if (isRun) {
      rules.keys.runEnded(id);
      rules.owedEnds.runEnded(id);
    }
  }

  /** Counts the new hold first, so that no clean-up becomes due between the two. */
  private void replace(String id, Optional<Hold> next) {
    Optional<Hold> old = holdOf(id);
    old.filter(Hold::isRun).ifPresent(it -> rows.delete(endKey(id, it)));
    next.filter(Hold::isRun).ifPresent(it -> rows.add(endKey(id, it), Bytes.EMPTY));
    next.ifPresentOrElse(it -> holds.put(id, it.toBytes()), () -> holds.remove(id));
    next.ifPresent(hold -> update(hold.waiter(), it -> it.plus(hold, 1)));
    old.ifPresent(hold -> update(hold.waiter(), it -> it.plus(hold, -1)));
  }

  private static Key endKey(String id, Hold run) {
    return Table.HOLD_ENDS.key().plus(run.until()).endingIn(id);
  }

  /** Gives a new clean-up the start time that follows from its holds. */
  void opened(String stopped, String cleanup) {
    update(stopped, it -> it.with(Optional.of(cleanup), entry.steady() + MAX_MILLIS));
  }

  /**
   * Lets a task that runs again wait for what is left of its earlier run, so that no old step or
   * compensation undoes the new work.
   *
   * @param token that of the run that is stopped now; empty if no worker has the task
   * @param children the children that are cancelled, or that compensate
   */
  public void awaitEarlierRun(String id, Optional<Long> token, List<String> children) {
    children.stream().filter(it -> holdOf(it).isEmpty()).forEach(it -> addTask(id, it));
    token.filter(any -> holdOf(id).isEmpty()).ifPresent(it -> addRun(id, id, it));
    if (!tallyOf(id).equals(Tally.NONE)) {
      opened(id, id);
    }
  }

  /** Forgets the start time of a task, if that task is a clean-up or awaits its earlier run. */
  void closed(String id) {
    if (!tallies.isEmpty() && awaitsEarlierRun(id)) {
      update(id, it -> it.with(Optional.empty(), 0));
    }
    if (!tallies.isEmpty() && on(id).isPresent()) {
      update(stoppedBefore(id), it -> it.with(Optional.empty(), 0));
    }
  }

  /** Notes that all children of a stopped task have their holds. */
  void estateSettled(String stopped) {
    update(stopped, it -> it);
  }

  private void update(String waiter, UnaryOperator<Tally> change) {
    Tally next = change.apply(tallyOf(waiter));
    boolean isRerun = next.cleanup().equals(Optional.of(waiter));
    if ((next.cleanup().isEmpty() || isRerun) && next.tasks() == 0 && next.runs() == 0) {
      tallies.remove(waiter);
    } else {
      tallies.put(waiter, next.toBytes());
    }
    long start = startOf(waiter, next);
    next.cleanup()
        .flatMap(tasks::findBrief)
        .map(TaskRow::record)
        .filter(it -> it.isOpen() && (isRerun ? !it.isHeld() : it.award().isEmpty()))
        .filter(it -> it.tries().notBefore() != start)
        .flatMap(it -> tasks.find(it.id()))
        .ifPresent(it -> {
          entry.charge(it.weight());
          tasks.replace(
              it,
              isRerun
                  ? it.with(it.record().with(it.record().tries().startingAt(start)))
                  : Cleanups.startingAt(it, start));
        });
  }

  private long startOf(String waiter, Tally tally) {
    if (tally.tasks() > 0 || rules.children.hasEstate(waiter)) {
      return tally.latest();
    }
    return tally.runs() > 0 ? Math.min(tally.latest(), tally.runsUntil()) : 0;
  }

  // ---- runs that have not reported

  /** Returns the first rows of runs whose holds are over at this time. */
  public List<Row> over(long now, int limit) {
    Key table = Table.HOLD_ENDS.key();
    return holds.isEmpty() ? List.of() : rows.first(table, table.plus(now + 1), limit);
  }

  public void sweep() {
    entry.beginLot(bounds.lotBytes());
    for (Row end : over(entry.steady(), bounds.lot())) {
      if (entry.hasRoomInLot()) {
        entry.charge(LedgerBounds.TOUCH_BYTES);
        release(end.key().endingAfter(Table.HOLD_ENDS.key(), 1));
      }
    }
  }

  /** Takes over the holds of another ledger's tasks that belong here, for a restore. */
  public void copy(Holds source, long offset, Runnable afterEach) {
    source.tallies.forEach((waiter, row) -> {
      Tally old = Tally.fromBytes(row);
      if (entry.ledger().keeps(waiter) && old.cleanup().isPresent()) {
        tallies.put(waiter, Tally.NONE.with(old.cleanup(), old.latest() + offset).toBytes());
        afterEach.run();
      }
    });
    source.holds.forEach((id, row) -> {
      Hold old = Hold.fromBytes(row);
      if (entry.ledger().keeps(id)) {
        replace(id, Optional.of(new Hold(old.waiter(), old.token(), old.until() + offset)));
        afterEach.run();
      }
    });
  }
}
