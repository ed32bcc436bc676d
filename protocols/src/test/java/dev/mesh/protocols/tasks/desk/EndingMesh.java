package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Redistribution;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The ledgers of an {@link EndingSimulation} or a {@link SignalSimulation}. Their lots are small,
 * and their letters late.
 */
final class EndingMesh {
  private static final LedgerBounds BOUNDS =
      new LedgerBounds(
          1_000, 1 << 20, 10, 1_000, 1 << 17, 1 << 18, 2, 64, 4, 100, 2, 4_096, 100, 100, 1 << 20,
          1 << 20);

  private final class Ledger {
    final MemoryRows disk = new MemoryRows();
    final LedgerId id;
    LedgerState state = new LedgerState(disk, BOUNDS);
    Desk desk;
    final LedgerLog log;

    Ledger(LedgerId id, List<LedgerState> backup) {
      this.id = id;
      if (!backup.isEmpty()) {
        new Redistribution(backup, state, id, () -> disk.store(state)).run(0);
      }
      restart();
      log = new LedgerLog(BOUNDS, new TreeMap<>(disk.rows), new ArrayList<>());
      logs.add(log);
    }

    void restart() {
      disk.store(state);
      state = new LedgerState(disk, BOUNDS);
      HashPlacement ring = new HashPlacement(Ring.of(Map.of(DeskFixture.CALLER, "")));
      desk = new Desk(state, id, DeskFixture.settings(100 << 20), ring, bound -> 0, moment());
    }

    boolean commit() {
      Optional<Bytes> entry = desk.takeEntry();
      entry.ifPresent(it -> {
        LedgerEntry.apply(it, new ChangeCounter());
        Bytes verdicts = state.apply(it, level, List.of());
        log.entries().add(new LedgerLog.Entry(it, level, List.of(), verdicts));
        state.checkInvariants();
        state.mail().forEach(letter -> drawn.accept(letter.getClass()));
        IntStream.range(0, verdicts.length())
            .forEach(at -> drawn.accept(LedgerEntry.verdict(verdicts, at)));
        desk.committed(verdicts);
      });
      assertEquals(List.of(), desk.takeFaults());
      return entry.isPresent();
    }

    /** Commits only until the answer is there, so that later calls meet unfinished lots. */
    Answer call(LongFunction<Call> numbered) {
      Call call = numbered.apply(++calls);
      drawn.accept(call.getClass());
      desk.receive(DeskFixture.CALLER, call, moment());
      while (true) {
        boolean hasCommitted = commit();
        Desk.Output output = desk.takeOutput();
        Optional<Answer> answer =
            Stream.concat(
                    output.answers().values().stream().flatMap(List::stream),
                    output.reads().stream().map(it -> it.answer().get()))
                .filter(it -> it.call() == calls)
                .findFirst();
        if (answer.isPresent()) {
          drawn.accept(answer.get().getClass());
          return answer.get();
        }
        assertTrue(hasCommitted, () -> "no answer to " + call);
      }
    }
  }

  private final class ChangeCounter implements LedgerEntry.Applier {
    @Override
    public void begin(Stamp stamp, LedgerId ledger) {}

    @Override
    public void beginUnstamped(long wallMillis) {}

    @Override
    public Verdict apply(Change change) {
      drawn.accept(change.getClass());
      lastChange = Optional.of(change);
      return Verdict.DONE;
    }
  }

  private final Consumer<Object> drawn;
  private List<Ledger> ledgers = List.of();
  private Optional<Change> lastChange = Optional.empty();
  private long calls;
  final List<LedgerLog> logs = new ArrayList<>();
  int level = Build.LATEST_LEVEL;
  long nowMillis = 1_000_000_000;

  EndingMesh(int count, Consumer<Object> drawn) {
    this.drawn = drawn;
    restore(count);
  }

  private Moment moment() {
    return new Moment(nowMillis, nowMillis);
  }

  /** Moves all tasks into so many new ledgers. */
  void restore(int count) {
    List<LedgerState> backup = ledgers.stream().map(it -> it.state).toList();
    ledgers =
        IntStream.range(0, count)
            .mapToObj(it -> new Ledger(new LedgerId(it, count), backup))
            .toList();
  }

  void restart() {
    ledgers.forEach(Ledger::restart);
  }

  private Ledger homeOf(String task) {
    return ledgers.get(LedgerId.numberOf(task, ledgers.size()));
  }

  LedgerState stateOf(String task) {
    return homeOf(task).state;
  }

  Answer call(String task, LongFunction<Call> numbered) {
    return homeOf(task).call(numbered);
  }

  /** Returns the open and the failed tasks. */
  List<TaskRow> tasks() {
    List<TaskRow> all = new ArrayList<>();
    ledgers.forEach(it -> it.state.forEachTask(all::add));
    all.sort(Comparator.comparing(TaskRow::id));
    return all;
  }

  /** Moves the clock, and delivers letters. */
  void pass(long millis) {
    nowMillis += millis;
    for (Ledger from : ledgers) {
      from.desk.tick(WorkerLiveness.NONE, moment());
      from.desk.forgetOld(moment());
      for (int entries = 0; from.commit(); entries++) {
        assertTrue(entries < 300, () -> "a ledger never rests: " + lastChange);
      }
      for (int to : from.state.mail().addressees()) {
        Letter.Batch batch = from.state.mail().unconfirmed(to, 0, 1 << 20);
        from.desk.delivered(
            to, (Answer.Delivered) ledgers.get(to).call(it -> new Call.Deliver(it, batch)));
      }
    }
  }
}
