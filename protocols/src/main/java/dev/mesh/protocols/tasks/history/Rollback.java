package dev.mesh.protocols.tasks.history;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lets older code take over a task that no worker can replay. A bad deploy may have left the
 * retries of a new step that has only failed, the version in front of that step, and the cancel
 * that the handler has got there. No later call rests on them, so they can go. A step that has an
 * undo or starts at most once stays.
 */
public final class Rollback {
  private final History history;
  private final WaitNote note;

  /** The steps that work, pause, or have a failure that still holds. */
  private final Set<String> live = new LinkedHashSet<>();

  private Rollback(History history) {
    this.history = history;
    this.note =
        history
            .find(EntryKind.NOTE)
            .map(it -> WaitNote.fromBytes(it.result()))
            .orElse(WaitNote.of(List.of(), List.of()));
    for (HistoryEntry it : history.entries()) {
      if (it.kind() == EntryKind.UNSEEN && it.result().isEmpty()) {
        live.remove(EntryNames.stepOf(it.name()));
      } else if (it.kind() == EntryKind.UNSEEN
          || (isStartOfRetry(it) && !history.has(Started.nameOf(it)))) {
        live.add(stepOf(it).orElseThrow());
      }
    }
    live.addAll(note.working());
  }

  /** Returns a history without those entries. */
  public static History of(History history) {
    return history.isExact() ? new Rollback(history).apply() : history;
  }

  private History apply() {
    List<HistoryEntry> kept = new ArrayList<>(history.entries());
    kept.removeIf(it -> stepOf(it).filter(this::hasOnlyFailed).isPresent());
    List<String> steps = note.awaited().stream().filter(EntryKind.STEP::matches).toList();
    boolean waitedInVain = !steps.isEmpty() && steps.stream().allMatch(this::hasOnlyFailed);
    if (note.working().isEmpty() && (note.awaited().isEmpty() || waitedInVain)) {
      kept.removeIf(it -> it.kind() == EntryKind.NOTE);
      removeLastCalls(kept);
    }
    return kept.size() == history.entries().size() ? history : History.of(kept);
  }

  private void removeLastCalls(List<HistoryEntry> entries) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      if (entries.get(i).kind() == EntryKind.VERSION || isCancelAtFailedStep(entries.get(i))) {
        entries.remove(i);
      } else if (entries.get(i).kind().isActOfHandler()) {
        return;
      }
    }
  }

  private boolean isCancelAtFailedStep(HistoryEntry entry) {
    return entry.kind() == EntryKind.CANCELLED
        && EntryKind.STEP.matches(entry.result().asUtf8())
        && hasOnlyFailed(entry.result().asUtf8());
  }

  private boolean hasOnlyFailed(String step) {
    return !live.contains(step)
        && Stream.of(
                EntryKind.STEP,
                EntryKind.FAILED,
                EntryKind.ANNOUNCED,
                EntryKind.STOP,
                EntryKind.SUPPLIED)
            .noneMatch(it -> history.has(it.entry(step)));
  }

  /** Returns the step whose failed try has left an entry. */
  private static Optional<String> stepOf(HistoryEntry entry) {
    return Optional.of(isStartOfRetry(entry) ? Started.nameOf(entry) : entry.name())
        .filter(it -> EntryKind.RETRY.matches(it) || EntryKind.UNSEEN.matches(it))
        .map(EntryNames::stepOf);
  }

  private static boolean isStartOfRetry(HistoryEntry entry) {
    return EntryKind.START.kindOfSubject(entry.name()) == EntryKind.RETRY;
  }
}
