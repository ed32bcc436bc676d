package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The history of a task: whatever its handler has seen and acted on, or may see next. A handler
 * that runs again gets the same entries, and does not repeat their steps. {@link EntryKind} lists
 * the kinds of entries. Immutable.
 *
 * @param entries oldest first. Of two entries with the same name, the later counts
 * @param awaits the events that the handler waits for
 * @param until when that wait ends at the latest, by the ledger's steady clock. An event sets it to
 *     0 for a wide wait, so that a repair which moves entries cannot hide that event
 */
public record History(List<HistoryEntry> entries, Optional<Wait> awaits, long until) {
  /** The maximum number of entries of each {@link Author}. */
  public static final int MAX = 25_000;

  /** The maximum size of the names and values of each author's entries, in bytes. */
  public static final int MAX_BYTES = 4 << 20;

  /** The maximum size of one value, in bytes. */
  public static final int MAX_VALUE_BYTES = 256 * 1024;

  /** The maximum size of the published state, in bytes. */
  public static final int MAX_STATE_BYTES = 32 * 1024;

  public static final History NONE = new History(List.of(), Optional.empty(), 0);

  /** The approximate size of a step in memory, without its name and result. */
  private static final int OVERHEAD = 80;

  private static final int PREVIEW_BYTES = 400;

  /**
   * The events that a handler waits for between two runs. Any one of them ends the wait.
   *
   * @param step the names of the awaited entries, separated by spaces
   * @param millis the longest wait; {@link Long#MAX_VALUE} if only an entry ends it
   * @param task the child that a handler of data format 4 waits for
   */
  public record Wait(String step, long millis, Optional<String> task) {
    /** The maximum number of awaited entries. */
    public static final int MAX_ENTRIES = 100;

    /** What a handler waits for while the kind of its child has no room on the disk. */
    public static final String ROOM = "room:";

    /** {@code more:N}, as the last word, stands for any event at a position of N or more. */
    private static final String MORE = "more:";

    private static final Pattern WHOLE_MORE = Pattern.compile(MORE + "[0-9]{1,9}");

    /**
     * Returns a wait for any number of entries, which {@link #isWide is wide} if they do not fit.
     * From level 5 on.
     *
     * @param read the number of entries that the run has read from the mesh
     */
    public static Wait forAny(List<String> entries, int read) {
      return forAny(
          entries.size() <= MAX_ENTRIES
              ? entries
              : Stream.concat(entries.stream().limit(MAX_ENTRIES - 1), Stream.of(MORE + read))
                  .toList());
    }

    public static Wait forAny(List<String> entries) {
      return new Wait(String.join(" ", entries), Long.MAX_VALUE, Optional.empty());
    }

    public static Wait forTime(String step, long millis) {
      return new Wait(step, millis, Optional.empty());
    }

    public static Wait forSignal(String signal) {
      return forAny(List.of(HistoryEntry.signalName(signal)));
    }

    public static Wait forTask(String step, String id) {
      return new Wait(step, Long.MAX_VALUE, Optional.of(id));
    }

    /** Returns whether this is a wait for a child or a sleep that has no start in the history. */
    public boolean isOfFormat4() {
      return task.isPresent() || (millis != Long.MAX_VALUE && EntryKind.SLEEP.matches(step));
    }

    public List<String> entries() {
      return List.of(step.split(" "));
    }

    /** Returns the {@link #entries} without {@code more:N}. */
    public List<String> named() {
      List<String> all = entries();
      return isWide() ? all.subList(0, all.size() - 1) : all;
    }

    /**
     * Returns whether each signal, timer or end of a task that the run has not read ends the wait.
     */
    public boolean isWide() {
      int last = step.lastIndexOf(' ') + 1;
      return step.startsWith(MORE, last) && WHOLE_MORE.matcher(step.substring(last)).matches();
    }

    private int firstUnread() {
      return Integer.parseInt(step.substring(step.lastIndexOf(':') + 1));
    }

    public Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(32);
      writeTo(out);
      return out.done();
    }

    public static Wait fromBytes(Bytes bytes) {
      return readFrom(new BinaryReader(bytes));
    }

    void writeTo(BinaryWriter out) {
      out.text(step).i64(millis).text(task.orElse(""));
    }

    static Wait readFrom(BinaryReader in) {
      String step = in.text();
      long millis = in.i64();
      return new Wait(step, millis, Optional.of(in.text()).filter(id -> !id.isEmpty()));
    }
  }

  public History {
    entries = EntryList.of(entries);
  }

  /** Returns a history in which the handler waits for nothing. */
  public static History of(List<HistoryEntry> entries) {
    return new History(entries, Optional.empty(), 0);
  }

  EntryList list() {
    return (EntryList) entries;
  }

  // ---- reading

  public Optional<HistoryEntry> find(String name) {
    int position = list().positionOf(name);
    return position < 0 ? Optional.empty() : Optional.of(entries.get(position));
  }

  /** Returns the entry of a kind that has no subject. */
  public Optional<HistoryEntry> find(EntryKind kind) {
    return find(kind.entry());
  }

  public boolean has(String name) {
    return list().positionOf(name) >= 0;
  }

  public boolean has(EntryKind kind) {
    return has(kind.entry());
  }

  /** Returns the position of the last entry with a name; -1 if there is none. */
  public int positionOf(String name) {
    return list().positionOf(name);
  }

  /** Returns the size of the large values that the entries refer to. */
  public int largeBytes() {
    return list().largeBytes();
  }

  /** Returns whether the entry is there, or stands for a task that has ended without a result. */
  public boolean hasOutcome(String name) {
    return has(name)
        || find(EntryKind.ENDED.entry(name)).filter(it -> !it.result().isEmpty()).isPresent();
  }

  /** Returns whether the handler has used durable steps. */
  public boolean hasBegun() {
    return list().count(Author.HANDLER) > (has(EntryKind.STATE) ? 1 : 0);
  }

  /** Returns whether the handler follows the rules of exact kinds. */
  public boolean isExact() {
    return has(EntryNames.EXACT);
  }

  /** Returns whether the history has a signal, or the id of one. */
  public boolean hasSignals() {
    return list().count(Author.SENDER) > 0;
  }

  /** Returns whether an author has room for so many more entries with so many bytes. */
  public boolean hasRoom(Author author, int entries, int bytes, LedgerBounds bounds) {
    int used = list().bytes(author) + (author == Author.LEDGER ? sharedBytes() : 0);
    return list().count(author) + entries <= bounds.historyEntries()
        && used + bytes <= bounds.historyBytes();
  }

  /**
   * Works like {@link #hasRoom} as if each user's value were a large one. So a history with small
   * values has room wherever one with large values has.
   *
   * @param bytes the size of the new entries, without their {@link HistoryEntry#spareBytes}
   */
  public boolean hasRoomBesideValues(Author author, int entries, int bytes, LedgerBounds bounds) {
    return list().count(author) + entries <= bounds.historyEntries()
        && list().bytes(author) - list().spareBytes(author) + bytes <= bounds.historyBytes();
  }

  /** Returns how much larger the history is for a handler, who gets its {@link SharedValue}s. */
  public int sharedBytes() {
    return list().hiddenBytes();
  }

  /**
   * Returns the positions of an earlier history at which this one has another entry, or none, in
   * their order. That is quick if entries were only added or replaced since.
   */
  public int[] changedSince(History earlier) {
    return list().changedSince(earlier.list());
  }

  /** Returns the entries from a position on that fit into {@code maxBytes}. */
  public List<HistoryEntry> page(int from, int maxBytes) {
    int first = Math.min(from, entries.size());
    int end = first;
    for (int left = maxBytes; end < entries.size(); end++) {
      left -= bytesOf(entries.get(end));
      if (left < 0) {
        break;
      }
    }
    return end - first == entries.size() ? entries : List.copyOf(entries.subList(first, end));
  }

  /** Returns the approximate size, in memory and in binary form. */
  public int bytes() {
    EntryList all = list();
    return OVERHEAD * all.size()
        + all.bytes(Author.HANDLER)
        + all.bytes(Author.SENDER)
        + all.bytes(Author.LEDGER)
        + all.bytes(Author.NOTE);
  }

  /** Returns the approximate size of an entry as a handler gets it. */
  public static int bytesOf(HistoryEntry step) {
    return OVERHEAD + step.bytes() + SharedValue.hiddenBytes(step);
  }

  /** Returns the wait of the handler, unless an event has ended it. */
  public Optional<Wait> unfinishedWait() {
    return awaits.isEmpty()
        ? awaits
        : awaits.filter(it ->
            it.task().isEmpty()
                && !(until == 0 && it.isWide())
                && it.entries().stream().noneMatch(this::hasOutcome));
  }

  // ---- changing

  /** Returns the history with {@code step} added, unless an entry has the same name. */
  public History with(HistoryEntry step) {
    return has(step.name()) ? this : plus(step);
  }

  /** Returns the history with {@code step} added, which hides any entry with the same name. */
  public History plus(HistoryEntry step) {
    boolean endsWait = awaits.isPresent() && awaits.get().isWide() && step.isEvent();
    return new History(list().plus(step), awaits, endsWait ? 0 : until);
  }

  /** Returns the history without the entries of a kind. */
  public History without(EntryKind kind) {
    if (kind.has(Trait.EXACT) && !has(kind)) {
      return this;
    }
    List<HistoryEntry> others = entries.stream().filter(it -> !kind.matches(it.name())).toList();
    return others.size() == entries.size() ? this : new History(others, awaits, until);
  }

  /** Returns the history without the entries of a name. */
  public History without(String name) {
    return new History(
        entries.stream().filter(it -> !it.name().equals(name)).toList(), awaits, until);
  }

  /** Returns the history with a published state or a note in the place of the previous one. */
  public History replacing(HistoryEntry step) {
    return new History(list().replacing(step), awaits, until);
  }

  /** Returns a history whose wait ends at {@code latest}, or with the first awaited timer. */
  public History waitingFor(Wait next, long latest) {
    if (next.isWide()) {
      boolean isOver =
          entries.subList(Math.min(next.firstUnread(), entries.size()), entries.size()).stream()
              .anyMatch(HistoryEntry::isEvent);
      return new History(
          entries, Optional.of(next), isOver ? 0 : Math.min(latest, list().nextTimer()));
    }
    long end = latest;
    for (String entry : next.entries()) {
      Optional<HistoryEntry> start =
          find(EntryKind.START.entry(entry)).filter(Started.Timer::isStoredIn);
      end = Math.min(end, start.map(it -> Started.Timer.of(it).due()).orElse(end));
    }
    return new History(entries, Optional.of(next), end);
  }

  /** Returns whether a running timer is over at this steady time. */
  public boolean hasDueTimer(long steadyNow) {
    return list().nextTimer() <= steadyNow;
  }

  /** Returns the history with an entry for each timer that is over, in the order of their ends. */
  public History withDueTimers(Stamp now) {
    return hasDueTimer(now.steady()) ? new History(list().withDueTimers(now), awaits, until) : this;
  }

  /** Returns the history for the next run, which ends the wait. */
  public History woken(Stamp now) {
    History due = withDueTimers(now);
    if (awaits.isEmpty()) {
      return due;
    }
    // A sleep of data format 4 has no timer: its wait has the time.
    Wait wait = awaits.get();
    boolean hasSlept = wait.isOfFormat4() && wait.task().isEmpty();
    return of(
        (hasSlept ? due.with(new HistoryEntry(wait.step(), now.wall(), Bytes.EMPTY)) : due)
            .entries);
  }

  /** Returns the history with its timers and its wait moved to a clock that is so far ahead. */
  public History withWaitsMoved(long millis) {
    History moved = map(it -> Started.Timer.isStoredIn(it) ? moved(it, millis) : it);
    boolean isTimed = until != 0 && until != Long.MAX_VALUE;
    return new History(moved.entries, awaits, until + (isTimed ? millis : 0));
  }

  private static HistoryEntry moved(HistoryEntry start, long millis) {
    Started.Timer timer = Started.Timer.of(start);
    return start.withResult(new Started.Timer(timer.due() + millis, timer.note()).toBytes());
  }

  /** Returns the entries that users see: the latest ones, with the beginning of each value. */
  public History withPreviews() {
    return withPreviews(LedgerBounds.DEFAULT);
  }

  public History withPreviews(LedgerBounds bounds) {
    return entries.isEmpty() ? this : new History(previews(bounds), awaits, until);
  }

  /** Returns the previews alone, in a time that does not grow with the omitted entries. */
  public List<HistoryEntry> previews(LedgerBounds bounds) {
    int shown = list().shown();
    int kept = shown > bounds.previews() ? bounds.previews() - 2 : shown;
    int bytes = previewBytes(kept, bounds);
    Deque<HistoryEntry> previews = new ArrayDeque<>();
    int first = entries.size();

    while (previews.size() < kept) {
      HistoryEntry step = entries.get(--first);
      if (EntryKind.isShown(step.name())) {
        previews.addFirst(preview(step, bytes));
      }
    }
    if (kept < shown) {
      addOmitted(previews, first, shown - kept);
    }
    return List.copyOf(previews);
  }

  /** Returns the length at which the values are cut among so many previews. */
  public static int previewBytes(int entries, LedgerBounds bounds) {
    return Math.min(PREVIEW_BYTES, bounds.previewBytes() / Math.max(1, entries));
  }

  /** Puts the mark for the entries before a position in front of the previews. */
  private void addOmitted(Deque<HistoryEntry> previews, int end, int omitted) {
    Stream.of(EntryKind.values())
        .filter(it -> it.has(Trait.SHOWN_WHOLE))
        .mapToInt(it -> positionOf(it.entry()))
        .filter(position -> position >= 0 && position < end)
        .boxed()
        .sorted(Comparator.reverseOrder())
        .forEach(position -> previews.addFirst(entries.get(position)));
    HistoryEntry oldest =
        entries.stream().filter(it -> EntryKind.isShown(it.name())).findFirst().orElseThrow();
    previews.addFirst(new HistoryEntry(EntryKind.OMITTED, oldest.at(), Bytes.utf8("" + omitted)));
  }

  /** Cuts a value, but never the time of a timer: release 0.3 cannot read such a preview. */
  private static HistoryEntry preview(HistoryEntry step, int bytes) {
    if (step.result().length() <= bytes
        || step.kind().has(Trait.SHOWN_WHOLE)
        || step.largeBytes() > 0) {
      return step;
    }
    int least = Started.Timer.isStoredIn(step) ? Started.Timer.timeBytes(step) : 0;
    return step.withResult(step.result().slice(0, Math.max(bytes, least)));
  }

  /** Returns the history with each entry changed. */
  public History map(UnaryOperator<HistoryEntry> change) {
    return entries.isEmpty()
        ? this
        : new History(entries.stream().map(change).toList(), awaits, until);
  }

  // ---- binary form

  public void writeTo(BinaryWriter out) {
    out.list(entries, HistoryEntry::writeTo).optional(awaits, Wait::writeTo).i64(until);
  }

  public static History readFrom(BinaryReader in) {
    List<HistoryEntry> entries = in.list(HistoryEntry::readFrom);
    Optional<Wait> awaits = in.optional(Wait::readFrom);
    long until = in.i64();
    return entries.isEmpty() && awaits.isEmpty() ? NONE : new History(entries, awaits, until);
  }
}
