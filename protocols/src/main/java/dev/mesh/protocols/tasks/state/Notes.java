package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.EntryKind;
import dev.mesh.protocols.tasks.ledger.EntryKind.Trait;
import dev.mesh.protocols.tasks.ledger.EntryNames;
import dev.mesh.protocols.tasks.ledger.Stand;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rules for the notes of a history. A {@link Stand} lets changed code see how far an earlier
 * run has come. The ledger notes each wait itself, so that this works for workers of any release.
 */
final class Notes {
  private Notes() {}

  /** Returns the history after a handler has stored an entry. */
  static Steps stored(Steps steps, Step step) {
    EntryKind kind = step.kind();
    if (kind == EntryKind.UNDO) {
      return undone(steps, EntryKind.FAILED.entry(step.result().asUtf8()), step.at());
    } else if (kind.has(Trait.REQUEST)) {
      return steps;
    }
    return kind.has(Trait.REPLACING) ? steps.replacing(step) : steps.with(step);
  }

  /** Returns the history without the note of a wait, if this new entry lies beyond that wait. */
  static Steps before(Steps steps, String entry) {
    if (!EntryKind.isCall(entry) || steps.has(entry)) {
      return steps;
    }
    return standOf(steps)
        .filter(it -> !it.awaited().isEmpty())
        .map(it -> with(steps, Stand.of(it.working(), List.of())))
        .orElse(steps);
  }

  /** Returns the history with a note of its wait, if the handler waits. */
  static Steps withWait(Steps steps) {
    List<String> awaited =
        steps.awaits().map(Wait::entries).orElse(List.of()).stream()
            .filter(it -> !it.equals(Wait.ROOM))
            .map(Notes::stepOrEvent)
            .toList();
    return awaited.isEmpty() ? steps : with(steps, Stand.of(List.of(), awaited));
  }

  /** A handler that waits for the timer {@code retry:NAME:N} waits for the step NAME. */
  private static String stepOrEvent(String entry) {
    return EntryKind.RETRY.matches(entry) ? EntryNames.stepOf(entry) : entry;
  }

  /**
   * Returns the history for another run, if the last call of a run was a wait that timed out, and
   * one of its signals is there now. Nothing was done on that time-out, so the signal takes its
   * place.
   */
  static Optional<Steps> withLateSignal(Steps steps, long now) {
    return lapsed(steps)
        .flatMap(
            stand ->
                stand.awaited().stream()
                    .flatMap(it -> steps.find(it).stream())
                    .filter(Step::isSignal)
                    .min(Comparator.comparingLong(Step::at))
                    .map(
                        signal ->
                            decided(withUnseenFailures(steps, now), stand, signal.name(), now)));
  }

  /** Takes back the marks with which a failing run has given its failed steps another try. */
  private static Steps withUnseenFailures(Steps steps, long now) {
    Predicate<Step> isMark =
        it -> EntryKind.UNSEEN.matches(it.name()) && it.at() == now && it.result().isEmpty();
    return Steps.of(steps.finished().stream().filter(isMark.negate()).toList());
  }

  /** Returns the history with the time-out that the last run has ended on, if it has one. */
  static Steps withTimeOut(Steps steps, long now) {
    return lapsed(steps).map(it -> decided(steps, it, it.awaited().get(0), now)).orElse(steps);
  }

  private static Optional<Stand> lapsed(Steps steps) {
    return standOf(steps)
        .filter(it -> it.lapsed().filter(first -> !steps.has(first)).isPresent())
        .filter(it -> !it.awaited().isEmpty());
  }

  private static Steps decided(Steps steps, Stand stand, String winner, long now) {
    String first = stand.lapsed().orElseThrow();
    return before(steps, first).plus(new Step(first, now, Bytes.utf8(winner)));
  }

  /** Removes a failure that the handler has thrown after all, with the pauses that followed it. */
  private static Steps undone(Steps steps, String failure, long now) {
    List<Step> kept = new ArrayList<>();
    Set<String> pauses = new LinkedHashSet<>();
    boolean isAfter = false;
    for (Step step : steps.finished()) {
      String name = step.name();
      isAfter = isAfter || name.equals(failure);
      if (isAfter && Started.Timer.isStoredIn(step) && EntryKind.isCall(name)) {
        pauses.add(Started.nameOf(step));
      } else if (!isAfter || !(EntryKind.FAILED.matches(name) || pauses.contains(name))) {
        kept.add(step);
      }
    }
    // The step has run, so a cancel must still lead to a clean-up.
    return Steps.of(kept).with(new Step(EntryKind.BEGUN, now, Bytes.EMPTY));
  }

  private static Optional<Stand> standOf(Steps steps) {
    return steps.find(EntryKind.NOTE).map(it -> Stand.fromBytes(it.result()));
  }

  private static Steps with(Steps steps, Stand stand) {
    return steps.replacing(new Step(EntryKind.NOTE, 0, stand.toBytes()));
  }
}
