package dev.mesh.testkit.workflow;

import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/** A ledger with a point before and after each store, at which a test chooses a fault. */
final class CrashingLedger extends KitLedger {
  enum Fault {
    NONE,
    NEW_LEADER,
    CRASH,
    CRASH_AND_NEW_LEADER
  }

  private static final long START_MILLIS = 1_000_000_000_000L;
  private static final long DOWNTIME_MILLIS = 5_000;

  /** The names of all entries that handlers have stored, in any task. */
  final Set<String> stored = new HashSet<>();

  /** The results and errors that the ledger has accepted. */
  final List<String> ends = new ArrayList<>();

  private final IntFunction<Fault> faults;
  private int points;
  private long crashedToken;

  CrashingLedger(long retentionMillis, IntFunction<Fault> faults) {
    super(START_MILLIS, retentionMillis);
    this.faults = faults;
  }

  /** Returns the number of points so far. */
  int points() {
    return points;
  }

  /** Returns the task whose handler runs now. */
  TaskRecord running() {
    return state().heldTasks().get(0);
  }

  @Override
  Answer answer(Call call) {
    if (!(call instanceof Call.Finish finish)) {
      return super.answer(call);
    }
    Result result = finish.result();
    if (result.token() != crashedToken && survivesPoint(result)) {
      Answer answer = super.answer(call);
      result.commands().forEach(it -> stored.add(it.entry()));
      if (result.outcome().isAnsweredWithTask()) {
        ends.add(result.outcome() + " " + result.output().asUtf8());
      }
      if (result.outcome() == Outcome.WRONG_VERSION) {
        throw new AssertionError("the same code cannot meet its history: " + ends);
      } else if (survivesPoint(result)) {
        return answer;
      }
    }
    return new Answer.Refused(call.number(), Answer.Reason.CONFLICT, "the worker has crashed");
  }

  private boolean survivesPoint(Result result) {
    Fault fault = faults.apply(points++);
    if (fault == Fault.NEW_LEADER || fault == Fault.CRASH_AND_NEW_LEADER) {
      changeLeader();
    }
    if (fault == Fault.NONE || fault == Fault.NEW_LEADER) {
      return true;
    }
    crashedToken = result.token();
    desk().sessionsEnded(Set.of(KitWorker.SESSION));
    commit();
    skipTo(nowMillis() + DOWNTIME_MILLIS);
    return false;
  }
}
