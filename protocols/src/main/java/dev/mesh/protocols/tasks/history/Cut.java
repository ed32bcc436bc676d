package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A history that is cut in front of a call, so that the handler makes that call and all later ones
 * again. What others have written stays: signals, the results of predecessors, and the outcomes of
 * earlier timers and children.
 *
 * @param position the position of the first entry that is cut off
 * @param again the calls that are cut off, oldest first
 * @param orphans the attached children among them that have no outcome
 */
public record Cut(History history, int position, List<String> again, List<String> orphans) {
  /** The kinds whose prefix a user may leave out of a call's name. */
  private static final List<EntryKind> SHORT_NAMES =
      List.of(EntryKind.STEP, EntryKind.CHILD, EntryKind.TIMER, EntryKind.SIGNAL);

  /**
   * Cuts a history; empty if it has no such call.
   *
   * @param entry any entry of the call; empty text for the beginning
   */
  public static Optional<Cut> at(History history, String entry) {
    if (entry.isEmpty()) {
      return Optional.of(at(history, 0));
    }
    List<String> calls =
        history.entries().stream()
            .map(it -> it.kind().isActOfHandler() ? callOf(it.name()) : "")
            .toList();
    return SHORT_NAMES.stream()
        .map(it -> callOf(it.entry(entry)))
        .filter(it -> !it.isEmpty() && calls.contains(it))
        .findFirst()
        .map(it -> at(history, calls.indexOf(it)));
  }

  private static Cut at(History history, int cut) {
    List<HistoryEntry> kept = new ArrayList<>();
    Set<String> again = new LinkedHashSet<>();
    List<String> orphans = new ArrayList<>();
    for (int i = 0; i < history.entries().size(); i++) {
      HistoryEntry step = history.entries().get(i);
      String name = step.name();
      if (i >= cut && step.kind().isActOfHandler()) {
        again.add(callOf(name));
        openChild(history, step)
            .filter(it -> !it.isDetached())
            .ifPresent(it -> orphans.add(it.id()));
      } else if (!step.kind().has(Trait.OF_LAST_RUN)
          && (i < cut || !(step.kind() == EntryKind.STANDS || isOutcomeFrom(history, cut, name)))) {
        kept.add(step);
      }
    }
    again.removeIf(it -> EntryKind.FIRST.matches(it) || EntryKind.CANCELLED.matches(it));
    return new Cut(History.of(kept), cut, List.copyOf(again), orphans);
  }

  /** Returns a cut that leaves this history, and lets no call run again. */
  public static Cut to(History history) {
    return new Cut(history, 0, List.of(), List.of());
  }

  /**
   * Returns this cut for an exact history. Its mark is no call, and a {@code begun:} that outlived
   * the mark would keep the next run from being exact.
   */
  public Cut ofExactHistory() {
    List<String> calls =
        again.stream()
            .filter(it -> !it.equals(EntryNames.EXACT))
            .filter(it -> !EntryKind.UNDONE.matches(it) && !EntryKind.UNWIND.matches(it))
            .toList();
    return new Cut(history.without(EntryKind.BEGUN), position, calls, orphans);
  }

  public Cut with(History other, List<String> otherOrphans) {
    return new Cut(other, position, again, otherOrphans);
  }

  /** Returns the children without a result that are cut off a history, by their calls. */
  public Map<String, Started.Child> children(History whole) {
    Map<String, Started.Child> children = new LinkedHashMap<>();
    whole.entries().stream()
        .skip(position)
        .filter(it -> Started.Child.isStoredIn(it) && !whole.has(Started.nameOf(it)))
        .forEach(it -> children.put(Started.nameOf(it), Started.Child.of(it)));
    return children;
  }

  /** Returns the child that an entry has started, unless the history has its outcome. */
  public static Optional<Started.Child> openChild(History history, HistoryEntry entry) {
    return Optional.of(entry)
        .filter(it -> Started.Child.isStoredIn(it) && !history.hasOutcome(Started.nameOf(it)))
        .map(Started.Child::of);
  }

  /**
   * Returns whether an entry tells the end of a timer or a child that was started from a position
   * on.
   */
  private static boolean isOutcomeFrom(History history, int position, String name) {
    String event = subjectOf(name);
    int start = history.positionOf(EntryKind.START.entry(event));
    return (EntryKind.of(event).isTimer() || EntryKind.of(event).isChild())
        && (start < 0 || start >= position);
  }

  private static String subjectOf(String name) {
    EntryKind kind = EntryKind.of(name);
    return kind.has(Trait.ABOUT_AN_ENTRY) ? kind.subjectOf(name) : name;
  }

  /** Returns the calls that the entries and the note of a history name, with repetitions. */
  public static Stream<String> begunCalls(History history) {
    return history.entries().stream().flatMap(Cut::callsIn);
  }

  private static Stream<String> callsIn(HistoryEntry entry) {
    EntryKind kind = entry.kind();
    if (kind == EntryKind.NOTE) {
      WaitNote note = WaitNote.fromBytes(entry.result());
      return Stream.concat(note.working().stream(), note.awaited().stream());
    }
    return kind.isActOfHandler() || kind == EntryKind.SUPPLIED
        ? Stream.of(callOf(entry.name()))
        : Stream.empty();
  }

  /** Returns whether a call is a child, or a step other than those of the libraries. */
  public static boolean isWork(String call) {
    return EntryKind.of(call).isChild()
        || (EntryKind.STEP.matches(call) && !call.startsWith("mesh."));
  }

  /** Returns the step, timer, child or signal that an entry belongs to. */
  public static String callOf(String name) {
    String subject = subjectOf(name);
    return EntryKind.of(subject).isTimerOfStep() || EntryKind.UNSEEN.matches(subject)
        ? EntryNames.stepOf(subject)
        : subject;
  }
}
