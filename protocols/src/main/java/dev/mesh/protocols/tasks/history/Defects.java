package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The history of a task that waits for a fix. The note {@link EntryKind#DEFECT} has the wall time
 * at which that wait has begun. The note is emptied and not removed, because a working run knows
 * the positions of the entries.
 */
public final class Defects {
  private Defects() {}

  /** Returns since when a task waits for a fix, if it does. */
  public static Optional<Long> since(History history) {
    return history
        .find(EntryKind.DEFECT)
        .map(it -> it.result().asUtf8())
        .filter(it -> !it.isEmpty())
        .map(Long::valueOf);
  }

  /** Returns the history of a task that has got further. */
  public static History cleared(History history) {
    return since(history).isEmpty()
        ? history
        : history.replacing(new HistoryEntry(EntryKind.DEFECT, 0, Bytes.EMPTY));
  }

  /** Returns the history after a failed try, without the entries that each such try would add. */
  public static History noted(History history, long now) {
    Set<String> surplus = new LinkedHashSet<>();
    Map<String, String> renamed = new LinkedHashMap<>();
    for (HistoryEntry it : history.entries()) {
      boolean isFirst = it.name().endsWith(":1");
      if (isFirst && it.kind() == EntryKind.UNSEEN) {
        surplus.addAll(repeatedFailures(seriesOf(it, history)));
      } else if (isFirst && EntryKind.START.kindOfSubject(it.name()) == EntryKind.LOST) {
        keepFirstAndLast(seriesOf(it, history), surplus, renamed);
      }
    }
    History kept =
        surplus.isEmpty()
            ? history
            : History.of(
                history.entries().stream()
                    .filter(it -> !surplus.contains(it.name()))
                    .map(it ->
                        renamed.containsKey(it.name())
                            ? new HistoryEntry(renamed.get(it.name()), it.at(), it.result())
                            : it)
                    .toList());
    return kept.replacing(
        new HistoryEntry(EntryKind.DEFECT, 0, Bytes.utf8(since(history).orElse(now).toString())));
  }

  /** Returns an entry with the number 1, and those with the next numbers. */
  private static List<HistoryEntry> seriesOf(HistoryEntry first, History history) {
    String prefix = first.name().substring(0, first.name().length() - 1);
    return Stream.iterate(1, number -> number + 1)
        .map(number -> history.find(prefix + number))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow)
        .toList();
  }

  /** Only the last entry of a step counts, so one empty entry stands for all later ones. */
  private static List<String> repeatedFailures(List<HistoryEntry> unseen) {
    return unseen.get(unseen.size() - 1).result().isEmpty()
        ? unseen.stream()
            .dropWhile(it -> !it.result().isEmpty())
            .skip(1)
            .map(HistoryEntry::name)
            .toList()
        : List.of();
  }

  /** The timer of the last lost try ends last, so it takes the place of the second one. */
  private static void keepFirstAndLast(
      List<HistoryEntry> starts, Set<String> surplus, Map<String, String> renamed) {
    int last = starts.size() - 1;
    if (last > 1) {
      starts.subList(1, last).forEach(it -> surplus.addAll(List.of(it.name(), Started.nameOf(it))));
      renamed.put(starts.get(last).name(), starts.get(1).name());
      renamed.put(Started.nameOf(starts.get(last)), Started.nameOf(starts.get(1)));
    }
  }
}
