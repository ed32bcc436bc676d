package dev.mesh.protocols.tasks;

import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import java.util.Optional;

/** A task that a {@link Worker} holds. */
final class HeldTask {
  /** A task that is held for this long is reported to the ledger. */
  private static final long REPORT_AFTER_MILLIS = 100;

  /**
   * The time after which a task is reported again. The ledger may have answered the earlier report
   * with an order to stop the run, and that order can be lost.
   */
  private static final long REPORT_AGAIN_AFTER_MILLIS = 3_000;

  /** A result that the ledger has not confirmed is sent again after this time. */
  private static final long REPEAT_AFTER_MILLIS = 1_000;

  final AwardedTask award;

  /** The reports to the task's ledger. */
  final LedgerReports ledger;

  /** The start of the run, in mesh time; 0 while the task waits for a slot. */
  long startedAt;

  Optional<String> progress = Optional.empty();
  Optional<Result> result = Optional.empty();

  /** The commands that the handler waits for the ledger to store. */
  Optional<Result> steps = Optional.empty();

  /**
   * The time of the latest report of this task; before the first report, the time when the award
   * arrived.
   */
  long reportedAt;

  /** Whether the present state of the task was reported. */
  boolean reported;

  HeldTask(AwardedTask award, LedgerReports ledger, long now) {
    this.award = award;
    this.ledger = ledger;
    this.reportedAt = now;
  }

  AwardId id() {
    return new AwardId(award.id(), award.token());
  }

  long bytes() {
    return (long) award.bytes()
        + steps.map(Result::bytes).orElse(0)
        + result.map(Result::bytes).orElse(0);
  }

  /** Adds the whole state of the task to the next report. */
  void report(long now) {
    reportedAt = now;
    reported = true;
    result.or(() -> steps).ifPresent(ledger::add);
    if (result.isEmpty()) {
      ledger.add(new WorkerReport.Running(award.id(), award.token(), startedAt, progress));
    }
  }

  boolean isReportDue(long now) {
    long silence = now - reportedAt;
    if (result.isPresent() || steps.isPresent()) {
      return silence >= REPEAT_AFTER_MILLIS;
    }
    return silence >= (reported ? REPORT_AGAIN_AFTER_MILLIS : REPORT_AFTER_MILLIS);
  }
}
