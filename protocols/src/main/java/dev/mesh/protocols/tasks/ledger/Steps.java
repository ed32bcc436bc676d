package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.ledger.EntryKind.Author;
import dev.mesh.protocols.tasks.ledger.EntryKind.Trait;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The history of a task: whatever its handler has seen and acted on, or may see next. A handler
 * that runs again gets the same entries, and does not repeat their steps. {@link EntryKind} lists
 * the kinds of entries. Immutable.
 *
 * @param finished the entries, oldest first. Of two entries with the same name, the later counts
 * @param awaits the events that the handler waits for
 * @param until when that wait ends at the latest, by the ledger's steady clock
 */
public record Steps(List<Step> finished, Optional<Wait> awaits, long until) {
  /** The maximum number of entries of each {@link Author}. */
  public static final int MAX = 25_000;

  /** The maximum size of the names and values of each author's entries, in bytes. */
  public static final int MAX_BYTES = 4 << 20;

  /** The maximum size of one value, in bytes. */
  public static final int MAX_VALUE_BYTES = 256 * 1024;

  /** The maximum size of the published state, in bytes. */
  public static final int MAX_STATE_BYTES = 32 * 1024;

  public static final Steps NONE = new Steps(List.of(), Optional.empty(), 0);

  /** The approximate size of a step in memory, without its name and result. */
  private static final int OVERHEAD = 80;

  private static final int PREVIEW_BYTES = 400;

  /**
   * An entry of the history.
   *
   * @param name see {@link EntryKind}
   * @param at the time of the entry, in wall clock milliseconds
   * @param peer the id of the peer that has run the step; empty if no peer has
   */
  public record Step(String name, long at, Bytes result, String peer) {
    public Step(String name, long at, Bytes result) {
      this(name, at, result, "");
    }

    /** Creates an entry that has no subject. */
    public Step(EntryKind kind, long at, Bytes result) {
      this(kind.entry(), at, result);
    }

    /** Returns the entry of the first signal with this name. */
    public static Step signal(String name, long at, Bytes value) {
      return new Step(signalName(name), at, value);
    }

    /** Returns the name of the entry of the first signal with this name. */
    public static String signalName(String signal) {
      return EntryNames.signal(signal, 1);
    }

    public EntryKind kind() {
      return EntryKind.of(name);
    }

    /** Returns what follows the prefix of the entry's kind. */
    public String subject() {
      return kind().subjectOf(name);
    }

    public boolean isSignal() {
      return EntryKind.SIGNAL.matches(name);
    }

    /** Returns the number of bytes of the name and the result. */
    public int bytes() {
      return name.length() + result.length();
    }

    /**
     * Returns the size of the large value that the entry refers to; 0 if it refers to none. States
     * and notes never do.
     */
    public int largeBytes() {
      int length = LargeValue.lengthBehind(result);
      return length == 0 || !EntryKind.of(name).mayBeLarge() ? 0 : length;
    }

    public Step withResult(Bytes other) {
      return new Step(name, at, other, peer);
    }

    public void writeTo(BinaryWriter out) {
      out.text(name).i64(at).bytes(result).text(peer);
    }

    public static Step readFrom(BinaryReader in) {
      return new Step(in.text(), in.i64(), in.bytes(), in.text());
    }
  }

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

    public static Wait forAny(List<String> entries) {
      return new Wait(String.join(" ", entries), Long.MAX_VALUE, Optional.empty());
    }

    public static Wait forTime(String step, long millis) {
      return new Wait(step, millis, Optional.empty());
    }

    public static Wait forSignal(String signal) {
      return forAny(List.of(Step.signalName(signal)));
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

  public Steps {
    finished = StepList.of(finished);
  }

  /** Returns a history in which the handler waits for nothing. */
  public static Steps of(List<Step> entries) {
    return new Steps(entries, Optional.empty(), 0);
  }

  private StepList list() {
    return (StepList) finished;
  }

  // ---- reading

  public Optional<Step> find(String name) {
    int position = list().positionOf(name);
    return position < 0 ? Optional.empty() : Optional.of(finished.get(position));
  }

  /** Returns the entry of a kind that has no subject. */
  public Optional<Step> find(EntryKind kind) {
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

  /** Returns how much larger the history is for a handler, who gets its {@link SharedValue}s. */
  public int sharedBytes() {
    return list().hiddenBytes();
  }

  /** Returns the entries from a position on that fit into {@code maxBytes}. */
  public List<Step> page(int from, int maxBytes) {
    int first = Math.min(from, finished.size());
    int end = first;
    for (int left = maxBytes; end < finished.size(); end++) {
      left -= bytesOf(finished.get(end));
      if (left < 0) {
        break;
      }
    }
    return end - first == finished.size() ? finished : List.copyOf(finished.subList(first, end));
  }

  /** Returns the approximate size, in memory and in binary form. */
  public int bytes() {
    StepList all = list();
    return OVERHEAD * all.size()
        + all.bytes(Author.HANDLER)
        + all.bytes(Author.SENDER)
        + all.bytes(Author.LEDGER)
        + all.bytes(Author.NOTE);
  }

  /** Returns the approximate size of an entry as a handler gets it. */
  public static int bytesOf(Step step) {
    return OVERHEAD + step.bytes() + SharedValue.hiddenBytes(step);
  }

  /** Returns the wait of the handler, unless one of its entries is there. */
  public Optional<Wait> unfinishedWait() {
    return awaits.isEmpty()
        ? awaits
        : awaits.filter(
            it -> it.task().isEmpty() && it.entries().stream().noneMatch(this::hasOutcome));
  }

  // ---- changing

  /** Returns the history with {@code step} added, unless an entry has the same name. */
  public Steps with(Step step) {
    return has(step.name()) ? this : plus(step);
  }

  /** Returns the history with {@code step} added, which hides any entry with the same name. */
  public Steps plus(Step step) {
    return new Steps(list().plus(step), awaits, until);
  }

  /** Returns the history without the entries of a kind. */
  public Steps without(EntryKind kind) {
    List<Step> others = finished.stream().filter(it -> !kind.matches(it.name())).toList();
    return others.size() == finished.size() ? this : new Steps(others, awaits, until);
  }

  /** Returns the history with a published state or a note in the place of the previous one. */
  public Steps replacing(Step step) {
    return new Steps(list().replacing(step), awaits, until);
  }

  /** Returns a history whose wait ends at {@code latest}, or with the first awaited timer. */
  Steps waitingFor(Wait next, long latest) {
    long end = latest;
    for (String entry : next.entries()) {
      Optional<Step> start = find(EntryKind.START.entry(entry)).filter(Started.Timer::isStoredIn);
      end = Math.min(end, start.map(it -> Started.Timer.of(it).due()).orElse(end));
    }
    return new Steps(finished, Optional.of(next), end);
  }

  /** Returns whether a running timer is over at this steady time. */
  public boolean hasDueTimer(long steadyNow) {
    return list().nextTimer() <= steadyNow;
  }

  /** Returns the history with an entry for each timer that is over, in the order of their ends. */
  public Steps withDueTimers(Stamp now) {
    if (!hasDueTimer(now.steady())) {
      return this;
    }
    StepList all = list();
    for (Step start : all.runningTimers()) {
      long due = Started.Timer.of(start).due();
      if (due <= now.steady()) {
        all = all.plus(new Step(Started.nameOf(start), due + now.offset(), Bytes.EMPTY));
      }
    }
    return new Steps(all.withoutEndedTimers(), awaits, until);
  }

  /** Returns the history for the next run, which ends the wait. */
  public Steps woken(Stamp now) {
    Steps due = withDueTimers(now);
    if (awaits.isEmpty()) {
      return due;
    }
    // A sleep of data format 4 has no timer: its wait has the time.
    Wait wait = awaits.get();
    boolean hasSlept = wait.isOfFormat4() && wait.task().isEmpty();
    return of((hasSlept ? due.with(new Step(wait.step(), now.wall(), Bytes.EMPTY)) : due).finished);
  }

  /** Returns the history with its timers and its wait moved to a clock that is so far ahead. */
  Steps withWaitsMoved(long millis) {
    Steps moved = map(it -> Started.Timer.isStoredIn(it) ? moved(it, millis) : it);
    boolean isTimed = until != 0 && until != Long.MAX_VALUE;
    return new Steps(moved.finished, awaits, until + (isTimed ? millis : 0));
  }

  private static Step moved(Step start, long millis) {
    Started.Timer timer = Started.Timer.of(start);
    return start.withResult(new Started.Timer(timer.due() + millis, timer.note()).toBytes());
  }

  /** Returns the entries that users see: the latest ones, with the beginning of each value. */
  public Steps withPreviews() {
    return withPreviews(LedgerBounds.DEFAULT);
  }

  public Steps withPreviews(LedgerBounds bounds) {
    return finished.isEmpty() ? this : new Steps(previews(bounds), awaits, until);
  }

  /** Returns the previews alone, in a time that does not grow with the omitted entries. */
  public List<Step> previews(LedgerBounds bounds) {
    int shown = list().shown();
    int kept = shown > bounds.previews() ? bounds.previews() - 2 : shown;
    int bytes = previewBytes(kept, bounds);
    Deque<Step> previews = new ArrayDeque<>();
    int first = finished.size();

    while (previews.size() < kept) {
      Step step = finished.get(--first);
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
  private void addOmitted(Deque<Step> previews, int end, int omitted) {
    Stream.of(EntryKind.values())
        .filter(it -> it.has(Trait.SHOWN_WHOLE))
        .mapToInt(it -> positionOf(it.entry()))
        .filter(position -> position >= 0 && position < end)
        .min()
        .ifPresent(position -> previews.addFirst(finished.get(position)));
    Step oldest =
        finished.stream().filter(it -> EntryKind.isShown(it.name())).findFirst().orElseThrow();
    previews.addFirst(new Step(EntryKind.OMITTED, oldest.at(), Bytes.utf8("" + omitted)));
  }

  /** Cuts a value, but never the time of a timer: release 0.3 cannot read such a preview. */
  private static Step preview(Step step, int bytes) {
    if (step.result().length() <= bytes
        || step.kind().has(Trait.SHOWN_WHOLE)
        || step.largeBytes() > 0) {
      return step;
    }
    int least = Started.Timer.isStoredIn(step) ? Started.Timer.timeBytes(step) : 0;
    return step.withResult(step.result().slice(0, Math.max(bytes, least)));
  }

  /** Returns a copy that does not share its bytes with a larger array. */
  Steps copy() {
    return map(step -> step.withResult(Bytes.wrap(step.result().toArray())));
  }

  /** Returns the history with each entry changed. */
  public Steps map(UnaryOperator<Step> change) {
    return finished.isEmpty()
        ? this
        : new Steps(finished.stream().map(change).toList(), awaits, until);
  }

  // ---- binary form

  public void writeTo(BinaryWriter out) {
    out.list(finished, Step::writeTo).optional(awaits, Wait::writeTo).i64(until);
  }

  public static Steps readFrom(BinaryReader in) {
    List<Step> finished = in.list(Step::readFrom);
    Optional<Wait> awaits = in.optional(Wait::readFrom);
    long until = in.i64();
    return finished.isEmpty() && awaits.isEmpty() ? NONE : new Steps(finished, awaits, until);
  }
}
