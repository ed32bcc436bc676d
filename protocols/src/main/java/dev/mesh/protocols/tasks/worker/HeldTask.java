package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.UseOfSteps;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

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

  /** The reports of steps that the ledger has not confirmed. Only the first is under way. */
  private final Deque<Result> steps = new ArrayDeque<>(0);

  private long reports;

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
        + (steps.isEmpty() ? 0 : steps.stream().mapToInt(Result::bytes).sum())
        + result.map(Result::bytes).orElse(0);
  }

  /** Sends steps or the end of the run, in place of any steps that are not confirmed. */
  void send(Result next, boolean isEnd, long now) {
    List<Result> parts = next.parts();
    int count = isEnd ? parts.size() - 1 : parts.size();
    steps.clear();
    parts.subList(0, count).forEach(it -> steps.add(it.numbered(++reports)));
    result = isEnd ? Optional.of(parts.get(count)) : result;
    sendNext(now);
  }

  private void sendNext(long now) {
    reportedAt = now;
    next().ifPresent(ledger::add);
  }

  private Optional<Result> next() {
    return steps.isEmpty() ? result : Optional.of(steps.element());
  }

  /** Returns the mark that the handler uses steps, if an unconfirmed report shows that. */
  Optional<StepCommand> unconfirmedMark() {
    if (unconfirmed().anyMatch(it -> it.commands().contains(StepCommand.Store.EXACT))) {
      return Optional.of(StepCommand.Store.EXACT);
    }
    return unconfirmed().anyMatch(UseOfSteps::isShownBy)
        ? Optional.of(StepCommand.Store.BEGUN)
        : Optional.empty();
  }

  private Stream<Result> unconfirmed() {
    return Stream.concat(steps.stream(), result.stream());
  }

  /** Takes a confirmation, and returns whether the handler may go on because of it. */
  boolean stored(StepId confirmation, long now) {
    if (steps.isEmpty() || !confirmation.confirms(steps.element())) {
      return false;
    }
    steps.remove();
    sendNext(now);
    return next().isEmpty();
  }

  /** Adds the whole state of the task to the next report. */
  void report(long now) {
    reportedAt = now;
    reported = true;
    next().ifPresent(ledger::add);
    if (result.isEmpty()) {
      ledger.add(new WorkerReport.Running(award.id(), award.token(), startedAt, progress));
    }
  }

  boolean isReportDue(long now) {
    long silence = now - reportedAt;
    if (next().isPresent()) {
      return silence >= REPEAT_AFTER_MILLIS;
    }
    return silence >= (reported ? REPORT_AGAIN_AFTER_MILLIS : REPORT_AFTER_MILLIS);
  }
}
