package dev.mesh.protocols.tasks.history;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads from an exact history which calls have undos, and which of these have run. */
public final class Undos {
  private Undos() {}

  private static Stream<String> announced(History history, Predicate<Announcement> counts) {
    return history.entries().stream()
        .filter(it -> it.kind() == EntryKind.ANNOUNCED)
        .filter(it -> counts.test(Announcement.of(it.result())))
        .map(it -> EntryKind.ANNOUNCED.subjectOf(it.name()));
  }

  /** Returns the calls whose undos may still be due, oldest first. */
  public static List<String> pending(History history) {
    return announced(history, Announcement::hasUndo)
        .filter(it -> !history.has(EntryKind.UNDONE.entry(it)))
        .filter(it -> !history.has(EntryKind.STANDS.entry(it)))
        .filter(it -> !hasUndoneItself(history, it))
        .toList();
  }

  /** Returns whether a call is a child that is known not to have completed. */
  private static boolean hasUndoneItself(History history, String call) {
    return history.hasOutcome(call)
        && !history.has(call)
        && !history.has(EntryKind.UNKNOWN_OUTCOME.entry(call))
        && !history.has(EntryKind.UNKEPT.entry(call));
  }

  /** Returns a step that starts at most once, and may have begun. */
  public static Optional<String> firstAtMostOnce(History history) {
    return announced(history, Announcement::isAtMostOnce).findFirst();
  }

  public static boolean startsAtMostOnce(History history, String step) {
    return history
        .find(EntryKind.ANNOUNCED.entry(step))
        .filter(it -> Announcement.of(it.result()).isAtMostOnce())
        .isPresent();
  }

  /** Returns whether a call with an undo is a child that is a job. */
  public static boolean isJob(History history, String call) {
    return history
        .find(EntryKind.ANNOUNCED.entry(call))
        .filter(it -> Announcement.of(it.result()).isJob())
        .isPresent();
  }

  /** Returns the position from which the calls belong to an unfinished undo, or else the end. */
  public static int startOfCurrent(History history) {
    List<HistoryEntry> entries = history.entries();
    int start = entries.size();
    boolean isUndoing =
        history.has(EntryKind.UNWIND)
            || pending(history).stream()
                .limit(1)
                .anyMatch(
                    it -> unwindsFrom(history, history.positionOf(EntryKind.ANNOUNCED.entry(it))));
    while (isUndoing
        && !isUnwind(entries.get(start - 1).kind())
        && entries.get(start - 1).kind() != EntryKind.UNDONE) {
      start--;
    }
    return start;
  }

  /** Returns whether an ending or a call of {@code unwind} has begun from a position on. */
  public static boolean unwindsFrom(History history, int position) {
    return history.entries().stream().skip(position).anyMatch(it -> isUnwind(it.kind()));
  }

  private static boolean isUnwind(EntryKind kind) {
    return kind == EntryKind.UNWIND || kind == EntryKind.UNWIND_CALL;
  }

  /**
   * Returns why a copy must stop before its new commands: they begin to undo its original's calls.
   */
  static Optional<String> obstacleForCopy(History history, List<StepCommand> commands) {
    int copied = history.positionOf(EntryKind.COPY_OF.entry());
    if (commands.stream().noneMatch(it -> isUnwind(it.kind()))) {
      return Optional.empty();
    }
    return pending(history).stream()
        .filter(it -> history.positionOf(EntryKind.ANNOUNCED.entry(it)) < copied)
        .findFirst()
        .map(it ->
            "the copy was stopped before its undos, because '%s' is work of task '%s'; fix the cause and retry the copy, or terminate it and undo its own calls by hand"
                .formatted(it, history.entries().get(copied).result().asUtf8()));
  }
}
