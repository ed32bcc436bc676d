package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads from a history which of its calls may have undone earlier ones. Immutable.
 *
 * <p>The libraries <i>mark</i> each step and child inside {@code uncancellable}, see {@link
 * EntryKind#UNCANCELLABLE}. A marked call is a <i>compensation</i> if it follows a failure, a
 * time-out or a cancel. Without any of these, the marked calls at the end count, unless the task
 * has completed: its handler may have thrown an exception of its own. No history says what a
 * compensation has undone, so that may be any earlier work.
 */
public final class Compensations {
  /** The position of a call that has begun, and has no entry. */
  private static final int UNSTORED = Integer.MAX_VALUE;

  /** The steps that libraries add by themselves have no effects. */
  private static final String OF_LIBRARY = "mesh.";

  /** A step or a child, with the position of its first entry. */
  private record Work(String name, int position) {}

  private final History history;
  private final Set<String> marks;
  private final List<Work> works = new ArrayList<>();

  /** The position of the first failure, time-out or cancel that the handler has got. */
  private final int firstMishap;

  /** The position of the last work without a mark; -1 if there is none. */
  private final int lastOrdinary;

  private final boolean hasCompleted;

  /** Reads the history of a task that has not completed. */
  public Compensations(History history) {
    this(history, false);
  }

  public Compensations(History history, boolean hasCompleted) {
    this.hasCompleted = hasCompleted;
    this.history = history;
    this.marks = marksOf(history);
    Map<String, Integer> positions = new LinkedHashMap<>();
    List<HistoryEntry> entries = history.entries();
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).kind().isActOfHandler()) {
        positions.putIfAbsent(Cut.callOf(entries.get(i).name()), i);
      }
    }
    Stream.concat(marks.stream(), openCallsOf(history))
        .forEach(it -> positions.putIfAbsent(it, UNSTORED));
    positions.forEach((name, position) -> {
      if (isWork(name)) {
        works.add(new Work(name, position));
      }
    });
    firstMishap = firstMishap(entries, 0).orElse(UNSTORED);
    lastOrdinary =
        works.stream().filter(it -> !isMarked(it)).mapToInt(Work::position).max().orElse(-1);
  }

  private static Stream<String> openCallsOf(History history) {
    return history.find(EntryKind.NOTE).map(it -> WaitNote.fromBytes(it.result())).stream()
        .flatMap(it -> Stream.concat(it.working().stream(), it.awaited().stream()));
  }

  private static boolean isWork(String call) {
    EntryKind kind = EntryKind.of(call);
    return kind.isChild() || (kind == EntryKind.STEP && !call.startsWith(OF_LIBRARY));
  }

  private static Optional<Integer> firstMishap(List<HistoryEntry> entries, int from) {
    return IntStream.range(from, entries.size())
        .filter(i -> isMishap(entries.get(i).name(), entries.get(i).result()))
        .boxed()
        .findFirst();
  }

  private static boolean isMishap(String entry, Bytes value) {
    EntryKind kind = EntryKind.of(entry);
    return kind == EntryKind.FAILED
        || kind == EntryKind.CANCELLED
        || (kind == EntryKind.FIRST && EntryKind.of(value.asUtf8()).isTimer());
  }

  // ---- marks

  private static Set<String> marksOf(History history) {
    Set<String> names = new LinkedHashSet<>();
    history
        .find(EntryKind.UNCANCELLABLE)
        .ifPresent(it -> names.addAll(List.of(it.result().asUtf8().split(" "))));
    return names;
  }

  /** Returns a history with the mark of one more call. The oldest marks give way in a full note. */
  static History marking(History history, HistoryEntry mark) {
    Set<String> names = marksOf(history);
    if (!names.add(mark.result().asUtf8())) {
      return history;
    }
    String text = String.join(" ", names);
    int excess = text.length() - EntryKind.UNCANCELLABLE.maxNoteBytes();
    String latest = excess > 0 ? text.substring(text.indexOf(' ', excess - 1) + 1) : text;
    return history.replacing(mark.withResult(Bytes.utf8(latest)));
  }

  /**
   * Returns the history of a cut without the marks of the calls that are cut off. Compensations
   * keep their marks if they run again first, because they have had their effects.
   */
  public History withMarksOf(Cut cut) {
    boolean keepsAll = hasWorkBefore(cut) && beginsWithCompensation(cut) && undoing(cut).isEmpty();
    String kept =
        works.stream()
            .filter(it -> isMarked(it) && (keepsAll || it.position() < cut.position()))
            .map(Work::name)
            .collect(Collectors.joining(" "));
    return kept.isEmpty()
        ? cut.history().without(EntryKind.UNCANCELLABLE)
        : cut.history().replacing(new HistoryEntry(EntryKind.UNCANCELLABLE, 0, Bytes.utf8(kept)));
  }

  public boolean isMarked(String call) {
    return marks.contains(call);
  }

  private boolean isMarked(Work work) {
    return isMarked(work.name());
  }

  private boolean isCompensation(Work work) {
    boolean isLast = !hasCompleted && firstMishap == UNSTORED && lastOrdinary < work.position();
    return isMarked(work) && (firstMishap < work.position() || isLast);
  }

  // ---- questions

  /** Returns the first compensation that may have undone any work. */
  public Optional<String> first() {
    return firstName(
        works.stream().filter(it -> isCompensation(it) && hasWorkBefore(it.position())));
  }

  /** Returns a finished compensation for which no entry shows the reason. */
  public Optional<String> unexplained() {
    return first().filter(it -> firstMishap == UNSTORED && history.has(it));
  }

  public boolean hasWork() {
    return hasWorkBefore(UNSTORED);
  }

  /** Returns whether a cut keeps work that a compensation could undo. */
  public boolean hasWorkBefore(Cut cut) {
    return hasWorkBefore(cut.position());
  }

  private boolean hasWorkBefore(int position) {
    return works.stream()
        .takeWhile(it -> it.position() < position)
        .anyMatch(it -> history.has(it.name()) || history.has(EntryKind.START.entry(it.name())));
  }

  private Stream<Work> worksOf(Cut cut) {
    return works.stream().filter(it -> it.position() >= cut.position());
  }

  private boolean beginsWithCompensation(Cut cut) {
    return worksOf(cut)
        .limit(1)
        .anyMatch(it -> it.position() == cut.position() && isCompensation(it));
  }

  /**
   * Returns a compensation that may have undone work that a cut keeps, if the handler could take
   * another way than to that compensation.
   */
  public Optional<String> undoing(Cut cut) {
    int mishap = firstMishap(history.entries(), cut.position()).orElse(UNSTORED);
    Stream<Work> later =
        beginsWithCompensation(cut)
            ? worksOf(cut).dropWhile(it -> isCompensation(it) && it.position() <= mishap)
            : worksOf(cut);
    return firstName(later.filter(this::isCompensation)).filter(any -> hasWorkBefore(cut));
  }

  /**
   * Returns a call in a cut that is no known compensation, and may still have undone kept work: it
   * has a mark, or follows a failure that is cut off.
   */
  public Optional<String> suspect(Cut cut) {
    int mishap =
        IntStream.range(cut.position(), history.entries().size())
            .filter(i -> EntryKind.FAILED.matches(history.entries().get(i).name()))
            .findFirst()
            .orElse(UNSTORED);
    return firstName(
            worksOf(cut)
                .filter(it -> it.position() > cut.position() && !isCompensation(it))
                .filter(it -> isMarked(it) || it.position() > mishap))
        .filter(any -> hasWorkBefore(cut));
  }

  /** Returns whether a cut repeats work that a compensation has followed. */
  public boolean repeatsUndoneWork(Cut cut) {
    return !beginsWithCompensation(cut) && worksOf(cut).anyMatch(this::isCompensation);
  }

  /** Returns a compensation in a cut that has begun, and has no result. */
  public Optional<String> unfinished(Cut cut) {
    return firstName(
        worksOf(cut)
            .filter(it -> isCompensation(it) && !history.has(it.name()))
            .filter(it -> it.position() > cut.position() && hasWorkBefore(it.position()))
            .filter(it -> !EntryKind.of(it.name()).isChild() || history.hasOutcome(it.name())));
  }

  /** Returns whether the last work is a compensation for a failure, a time-out or a cancel. */
  public boolean isCompensating() {
    return works.stream()
        .reduce((earlier, later) -> later)
        .filter(it -> isMarked(it) && firstMishap < it.position())
        .isPresent();
  }

  /**
   * Returns whether a clean-up has only met the failure that its task has compensated for: it has
   * stored nothing, and the last work is a finished compensation.
   *
   * @param commands those of the clean-up's last report
   */
  public static boolean leavesNothingToUndo(History history, List<StepCommand> commands) {
    if (history.isExact()
        || !history.has(EntryKind.CANCEL)
        || !history.has(EntryKind.UNCANCELLABLE)) {
      return false;
    }
    History last = history;
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.Store it) {
        last = Notes.stored(last, new HistoryEntry(it.name(), 0, it.value()));
      }
    }
    Compensations all = new Compensations(last);
    return last.entries().stream()
            .skip(last.positionOf(EntryKind.CANCEL.entry()))
            .noneMatch(it -> it.kind().isActOfHandler())
        && all.isCompensating()
        && all.works.stream().filter(all::isCompensation).map(Work::name).allMatch(last::has);
  }

  private static Optional<String> firstName(Stream<Work> works) {
    return works.map(Work::name).findFirst();
  }

  // ---- copies

  /** Returns the task whose work a copy rests on, and so must not undo. */
  public static Optional<String> originalOf(History history) {
    return history
        .find(EntryKind.COPY_OF)
        .filter(any -> new Compensations(history).hasWorkBefore(history.positionOf(any.name())))
        .map(it -> it.result().asUtf8());
  }

  /** Returns why a copy must stop before its new commands: they begin a compensation. */
  public static Optional<String> obstacleForCopy(History history, List<StepCommand> commands) {
    int copied = history.positionOf(EntryKind.COPY_OF.entry());
    if (copied >= 0 && history.isExact()) {
      return Undos.obstacleForCopy(history, commands);
    } else if (copied < 0
        || commands.stream().noneMatch(it -> it.kind() == EntryKind.UNCANCELLABLE)) {
      return Optional.empty();
    }
    boolean hasMishap = firstMishap(history.entries(), copied).isPresent();
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.Store it) {
        if (hasMishap && it.kind() == EntryKind.UNCANCELLABLE) {
          return originalOf(history).map(original -> whyStopped(it.value().asUtf8(), original));
        }
        hasMishap = hasMishap || isMishap(it.name(), it.value());
      }
    }
    return Optional.empty();
  }

  private static String whyStopped(String call, String original) {
    return "the copy was stopped before '%s', which could undo work of task '%s'; fix the cause and retry the copy, or make a copy with force, which may undo that work"
        .formatted(call, original);
  }
}
