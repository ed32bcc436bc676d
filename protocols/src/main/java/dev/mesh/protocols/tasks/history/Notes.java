package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.History.Wait;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rules for the notes of a history. A {@link WaitNote} lets changed code see how far an earlier
 * run has come. The ledger notes each wait itself, so that this works for workers of any release.
 */
public final class Notes {
  private Notes() {}

  /** Returns the history after a handler has stored an entry. */
  public static History stored(History history, HistoryEntry step) {
    EntryKind kind = step.kind();
    if (kind == EntryKind.UNDO) {
      return undone(history, EntryKind.FAILED.entry(step.result().asUtf8()), step.at());
    } else if (kind == EntryKind.UNCANCELLABLE) {
      return Compensations.marking(history, step);
    } else if (kind.has(Trait.REQUEST)) {
      return history;
    }
    return kind.has(Trait.REPLACING) ? history.replacing(step) : history.with(step);
  }

  /** Returns the history without the note of a wait, if this new entry lies beyond that wait. */
  public static History before(History history, String entry) {
    if (!EntryKind.isCall(entry) || history.has(entry)) {
      return history;
    }
    return noteOf(history)
        .filter(it -> !it.awaited().isEmpty())
        .map(it -> with(history, WaitNote.of(it.working(), List.of())))
        .orElse(history);
  }

  /** Returns the history with a note of its wait, if the handler waits. */
  public static History withWait(History history) {
    if (history.awaits().isEmpty()) {
      return history;
    }
    List<String> awaited =
        history.awaits().get().named().stream()
            .filter(it -> !it.equals(Wait.ROOM))
            .map(Notes::stepOrEvent)
            .toList();
    return awaited.isEmpty() ? history : with(history, WaitNote.of(List.of(), awaited));
  }

  /** Returns the history with a note that names no step as working, and the same wait. */
  public static History withoutWorking(History history) {
    return noteOf(history)
        .map(it -> with(history, new WaitNote(List.of(), it.awaited(), it.lapsed())))
        .orElse(history);
  }

  /** Returns a history with one more warning, if that is new and there is room. */
  public static History withWarning(History history, String warning, long now) {
    String old = history.find(EntryKind.WARNINGS).map(it -> it.result().asUtf8()).orElse("");
    String line = warning.replaceAll("\\R", " ");
    Bytes all = Bytes.utf8(old.isEmpty() ? line : old + "\n" + line);
    return old.contains(line) || all.length() > EntryKind.WARNINGS.maxNoteBytes()
        ? history
        : history.replacing(new HistoryEntry(EntryKind.WARNINGS, now, all));
  }

  /** A handler that waits for the timer {@code retry:NAME:N} waits for the step NAME. */
  private static String stepOrEvent(String entry) {
    return EntryKind.of(entry).isTimerOfStep() ? EntryNames.stepOf(entry) : entry;
  }

  /**
   * Returns the history for another run, if the last call of a run was a wait that timed out, and
   * one of its signals is there now. Nothing was done on that time-out, so the signal takes its
   * place.
   */
  public static Optional<History> withLateSignal(History history, long now) {
    return lapsed(history)
        .flatMap(note ->
            note.awaited().stream()
                .flatMap(it -> history.find(it).stream())
                .filter(HistoryEntry::isSignal)
                .min(Comparator.comparingLong(HistoryEntry::at))
                .map(
                    signal -> decided(withUnseenFailures(history, now), note, signal.name(), now)));
  }

  /** Takes back the marks with which a failing run has given its failed steps another try. */
  private static History withUnseenFailures(History history, long now) {
    Predicate<HistoryEntry> isMark =
        it -> EntryKind.UNSEEN.matches(it.name()) && it.at() == now && it.result().isEmpty();
    return History.of(history.entries().stream().filter(isMark.negate()).toList());
  }

  /** Returns the history with the time-out that the last run has ended on, if it has one. */
  public static History withTimeOut(History history, long now) {
    return lapsed(history)
        .map(it -> decided(history, it, it.awaited().get(0), now))
        .orElse(history);
  }

  private static Optional<WaitNote> lapsed(History history) {
    return noteOf(history)
        .filter(it -> it.lapsed().filter(first -> !history.has(first)).isPresent())
        .filter(it -> !it.awaited().isEmpty());
  }

  private static History decided(History history, WaitNote note, String winner, long now) {
    String first = note.lapsed().orElseThrow();
    return before(history, first).plus(new HistoryEntry(first, now, Bytes.utf8(winner)));
  }

  /** Removes a failure that the handler has thrown after all, with the pauses that followed it. */
  private static History undone(History history, String failure, long now) {
    List<HistoryEntry> kept = new ArrayList<>();
    Set<String> pauses = new LinkedHashSet<>();
    boolean isAfter = false;
    for (HistoryEntry step : history.entries()) {
      String name = step.name();
      isAfter = isAfter || name.equals(failure);
      if (isAfter && Started.Timer.isStoredIn(step) && EntryKind.isCall(name)) {
        pauses.add(Started.nameOf(step));
      } else if (!isAfter || !(EntryKind.FAILED.matches(name) || pauses.contains(name))) {
        kept.add(step);
      }
    }
    // The step has run, so a cancel must still lead to a clean-up.
    return History.of(kept).with(new HistoryEntry(EntryKind.BEGUN, now, Bytes.EMPTY));
  }

  private static Optional<WaitNote> noteOf(History history) {
    return history.find(EntryKind.NOTE).map(it -> WaitNote.fromBytes(it.result()));
  }

  private static History with(History history, WaitNote note) {
    return history.replacing(new HistoryEntry(EntryKind.NOTE, 0, note.toBytes()));
  }
}
