package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.SignalMarks;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.workflows.SignalWindows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks a report against the {@link SignalWindows window of signals} that its run has seen.
 *
 * <p>A run that has come to the end of its window may have taken the queue for empty. That has had
 * no effect yet, because a step begins only when all earlier calls are stored. So the ledger keeps
 * only the outcomes of steps from such a report, and runs the task again with more signals. This
 * needs nothing from a worker, and so holds for those of any release.
 *
 * <p>Such a stop would interrupt working steps. So a run gets all signals before it starts a step
 * beside which its handler can go on.
 */
final class WindowCheck {
  private final History history;
  private final Result report;
  private final SignalBacklog backlog;

  /** The last note that the ledger has confirmed. */
  private final WaitNote stored;

  WindowCheck(History history, Result report) {
    this.history = history;
    this.report = report;
    this.backlog = SignalBacklog.of(history);
    this.stored =
        history
            .find(EntryKind.NOTE)
            .map(it -> WaitNote.fromBytes(it.result()))
            .orElse(WaitNote.of(List.of(), List.of()));
  }

  static boolean appliesTo(History history) {
    return !SignalBacklog.of(history).isEmpty();
  }

  /** Returns the change that stops the run; empty if its report can count. */
  Optional<Change.WidenWindow> widening() {
    if (hasWideWait() || (canGoOnBesideSteps() && stillWorking().isEmpty())) {
      return Optional.of(new Change.WidenWindow(report.id(), report.token(), Optional.empty()));
    }
    return Stream.concat(awaited(), behindUsedUpWindows())
        .filter(it -> backlog.mayHave(it) && !history.has(it))
        .findFirst()
        .map(it -> new Change.WidenWindow(report.id(), report.token(), Optional.of(it)));
  }

  /** A wide wait may be for any signal behind the window. */
  private boolean hasWideWait() {
    return report.outcome() == Outcome.SUSPENDED
        && History.Wait.fromBytes(report.output()).isWide();
  }

  private Stream<String> awaited() {
    return Stream.concat(
        notes().flatMap(it -> it.awaited().stream()),
        report.outcome() == Outcome.SUSPENDED
            ? History.Wait.fromBytes(report.output()).entries().stream()
            : Stream.empty());
  }

  /** Returns the next signal of each name whose last one in the history is used. */
  private Stream<String> behindUsedUpWindows() {
    Set<String> used = usedSignals().collect(Collectors.toSet());
    return backlog.counts().keySet().stream()
        .flatMap(name -> {
          int count = QueuedSignals.count(history, name);
          String last = EntryNames.signal(name, count);
          return used.contains(last) || !SignalMarks.isWaiting(history, last)
              ? Stream.of(EntryNames.signal(name, count + 1))
              : Stream.empty();
        });
  }

  private Stream<String> usedSignals() {
    return Stream.of(EntryKind.TAKEN, EntryKind.HEARD, EntryKind.ASIDE)
        .flatMap(kind -> stores(kind).map(it -> kind.subjectOf(it.name())))
        .filter(EntryKind.SIGNAL::matches);
  }

  // ---- steps that work while the handler goes on

  private boolean canGoOnBesideSteps() {
    return report.outcome() == Outcome.STEP
        && !report.commands().contains(StepCommand.Store.AWAITS_ALL)
        && notes()
            .filter(it -> !it.working().isEmpty())
            .anyMatch(it -> it.working().size() > 1 || !it.working().containsAll(it.awaited()));
  }

  /** Returns the earlier steps that still work. An interrupted step ends without an outcome. */
  private List<String> stillWorking() {
    Set<String> ended =
        report.commands().stream().flatMap(WindowCheck::stepEndedBy).collect(Collectors.toSet());
    return stored.working().stream()
        .filter(it -> notes().allMatch(note -> note.working().contains(it)))
        .filter(it -> !ended.contains(it) && !history.has(it))
        .filter(it -> !history.has(EntryKind.FAILED.entry(it)))
        .toList();
  }

  // ---- what stays of a stopped run

  /** Returns what the report says about work that is done, so that no step runs twice. */
  Result finishedWork() {
    List<StepCommand> kept = new ArrayList<>();
    boolean isBehindCall = false;
    for (StepCommand command : report.commands()) {
      EntryKind kind = command.kind();
      isBehindCall |= EntryKind.isCall(command.entry()) || kind == EntryKind.NOTE;
      boolean isOfWork =
          isBehindCall
              ? stepEndedBy(command).anyMatch(stored.working()::contains) && !isNewTry(command)
              : stepEndedBy(command).findAny().isPresent()
                  || command.isChunk()
                  || kind == EntryKind.CHECKPOINTS;
      if (isOfWork || kind == EntryKind.TYPES) {
        kept.add(command);
      }
    }
    if (!stored.working().isEmpty()) {
      WaitNote note = WaitNote.of(stillWorking(), stored.awaited());
      kept.add(new StepCommand.Store(EntryKind.NOTE.entry(), note.toBytes()));
    }
    return new Result(
        report.id(), report.token(), report.startedAt(), Outcome.STEP, Bytes.EMPTY, kept);
  }

  /** A failing run grants its failed steps another try, but this run's failure does not count. */
  private static boolean isNewTry(StepCommand command) {
    return command instanceof StepCommand.Store it
        && it.kind() == EntryKind.UNSEEN
        && it.value().isEmpty();
  }

  /** Returns the step of which a command has the result, the failure or a timer. */
  private static Stream<String> stepEndedBy(StepCommand command) {
    EntryKind kind = command.kind();
    if (kind == EntryKind.STEP) {
      return Stream.of(command.name());
    }
    return kind.isTimerOfStep()
            || kind == EntryKind.UNSEEN
            || EntryKind.FAILED.kindOfSubject(command.name()) == EntryKind.STEP
        ? Stream.of(EntryNames.stepOf(command.name()))
        : Stream.empty();
  }

  private Stream<WaitNote> notes() {
    return stores(EntryKind.NOTE).map(it -> WaitNote.fromBytes(it.value()));
  }

  private Stream<StepCommand.Store> stores(EntryKind kind) {
    return report.commands().stream()
        .filter(it -> it instanceof StepCommand.Store && kind.matches(it.name()))
        .map(StepCommand.Store.class::cast);
  }
}
