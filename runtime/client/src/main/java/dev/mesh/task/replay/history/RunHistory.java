package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.StepRequest;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A run's copy of its task's history, and how far the run has replayed it. Used by one thread at a
 * time.
 */
public final class RunHistory {
  /** The entry at a position. The handler's own entries count in the order of their requests. */
  public record Entry(int position, Bytes value) {}

  /** The heap of each entry beside its value: names, handles and the work of a step. */
  private static final int HEAP_PER_ENTRY = 600;

  private final RunHost host;
  private final UnsentRequests unsent;
  private final Map<String, Entry> entries = new HashMap<>();

  /** The entries of earlier runs that this run has not come across yet, oldest first. */
  private final Set<String> unreplayed = new LinkedHashSet<>();

  /** The steps that an earlier run was in, and that this run has not come across yet. */
  private final Set<String> openSteps = new LinkedHashSet<>();

  /**
   * The signals that this run has taken at another point than an earlier run, with the position of
   * the mark. Another call may have got them then, unless the run comes to a later call of those
   * runs.
   */
  private final Map<String, Integer> movedSignals = new LinkedHashMap<>();

  /** The position that the run had reached at its last late timer, by the prefix of the timer. */
  private final Map<String, Integer> lateTimers = new HashMap<>();

  /** The steps that the loaded note lists as working. */
  private List<String> leftWorking = List.of();

  /** The latest position that the run has come across, in the order of its calls. */
  private int reached = -1;

  /** What this run's latest wait was for, unless the history shows that the run is beyond it. */
  private List<String> awaited = List.of();

  /** The latest entry that this run has added for a call. */
  private String lastCall = "";

  /** The latest entry of an earlier run that begins undos, or ends one. */
  private String lastOfUndos = "";

  private Optional<Bytes> published = Optional.empty();
  private Optional<Bytes> keyState = Optional.empty();

  public final UnsentTags tags = new UnsentTags();
  public final SignalQueues signals = new SignalQueues();
  public final WaitAhead waitAhead = new WaitAhead(entries::containsKey);

  /** The number of the ledger's entries that were read. */
  private int read;

  private int positions;
  private long valueBytes;
  private boolean isCut;
  private boolean hasUndone;

  /** Whether this run has requested {@code mesh.exact}. */
  private boolean hasOwnMark;

  public RunHistory(HistoryPage first, RunHost host, UnsentRequests unsent) {
    this.host = host;
    this.unsent = unsent;
    take(first, true);
  }

  // ---- reading

  /** Reads what the first page has left out. */
  public void load() throws InterruptedException {
    while (isCut) {
      take(host.read(read), true);
    }
  }

  /** Reads the events that have happened during this run. */
  public void refresh() throws InterruptedException {
    HistoryPage page;
    do {
      page = host.read(read);
      take(page, false);
    } while (page.isCut());
  }

  /** Takes what has happened while the run was parked, and reads on if that page is cut. */
  public void resume(HistoryPage news) throws InterruptedException {
    take(news, false);
    if (news.isCut()) {
      refresh();
    }
  }

  private void take(HistoryPage page, boolean isOfEarlierRuns) {
    for (HistoryEntry step : page.entries()) {
      String name = step.name();
      signals.see(step);
      Entry known = entries.get(name);
      if (known == null
          || EntryKind.ENDED.matches(name)
          || EntryKind.CAUSE.matches(name)
          || EntryKind.RETRIED.matches(name)) {
        entries.put(name, next(step.result()));
      } else if (EntryKind.START.matches(name)) {
        entries.put(name, new Entry(known.position(), step.result()));
      }
      if (isOfEarlierRuns
          && EntryKind.of(name).has(Trait.REPLAYED)
          && !step.isRetiredVersion()
          && !Release02Histories.isMadeUp(this, name)) {
        unreplayed.add(name);
        lastOfUndos = EntryKind.of(name).isOfUndos() ? name : lastOfUndos;
      } else if (isOfEarlierRuns && EntryKind.NOTE.matches(name)) {
        WaitNote note = WaitNote.fromBytes(step.result());
        openSteps.addAll(note.working());
        leftWorking = note.working();
        waitAhead.set(note.awaited());
      }
      if (EntryKind.of(name).author() == EntryKind.Author.HANDLER
          && !EntryKind.STATE.matches(name)) {
        unsent.markBegunStored();
      }
    }
    read += page.entries().size();
    isCut = isOfEarlierRuns && page.isCut();
  }

  private Entry next(Bytes value) {
    valueBytes += (long) value.length() + LargeValue.lengthBehind(value);
    return new Entry(positions++, value);
  }

  public int readCount() {
    return read;
  }

  /** Returns about what the run takes in the heap. */
  public long heapBytes() {
    return valueBytes + (long) HEAP_PER_ENTRY * entries.size();
  }

  public Optional<Entry> find(String name) {
    return Optional.ofNullable(entries.get(name));
  }

  public Optional<Entry> find(EntryKind kind) {
    return find(kind.entry());
  }

  public boolean has(String name) {
    return entries.containsKey(name);
  }

  public boolean has(EntryKind kind) {
    return has(kind.entry());
  }

  /** Returns whether the outcome of a step is stored for good. */
  public boolean isSettled(String step) {
    return has(step) || has(EntryKind.FAILED.entry(step));
  }

  /** Returns the failure that an operator has supplied for a step or a child. */
  public Optional<Entry> suppliedFailure(String call) {
    return find(EntryKind.SUPPLIED.entry(call)).filter(it -> !it.value().isEmpty());
  }

  /** Returns whether an operator has retried the task after this entry was stored. */
  public boolean isBeforeRetry(String name) {
    return positionOf(name) < positionOf(EntryKind.RETRIED.entry());
  }

  /** Returns whether an earlier run has begun this step, timer, child or decision. */
  public boolean hasTraceOf(String call) {
    return has(call)
        || has(EntryKind.START.entry(call))
        || has(EntryKind.FAILED.entry(call))
        || has(EntryKind.UNSEEN.entry(call + ":1"))
        || has(EntryKind.START.entry(EntryKind.RETRY.entry(call + ":1")))
        || openSteps.contains(call);
  }

  /** Returns whether an earlier run has ended while this step may have worked. */
  public boolean wasLeftWorking(String step) {
    return leftWorking.contains(step);
  }

  /** Returns whether there is no entry, apart from this run's own {@code mesh.exact}. */
  public boolean isEmpty() {
    return entries.size() == (hasOwnMark ? 1 : 0) + (has(EntryKind.FIX) ? 1 : 0);
  }

  public boolean hasExactMark() {
    return has(EntryNames.EXACT);
  }

  /** Returns whether an earlier run has left a trace of its rules. An empty note is none. */
  boolean hasBegun() {
    return has(EntryKind.BEGUN)
        || find(EntryKind.NOTE).filter(it -> !it.value().isEmpty()).isPresent()
        || has(EntryKind.CANCEL)
        || has(EntryKind.UPGRADED)
        || entries.keySet().stream().anyMatch(it -> EntryKind.of(it).has(Trait.REPLAYED));
  }

  public Optional<Announcement> announcementOf(String call) {
    return find(EntryKind.ANNOUNCED.entry(call)).map(it -> Announcement.of(it.value()));
  }

  /** Returns the position of an entry; -1 if there is none. */
  public int positionOf(String name) {
    return find(name).map(Entry::position).orElse(-1);
  }

  /** Returns a position after all entries so far. */
  int nextPosition() {
    return positions++;
  }

  // ---- replaying

  /** Notes that the handler has come across the entries of a step, a timer or a child. */
  public void replay(String name) {
    askFor(name);
    if (!isReplayed()) {
      unreplayed.remove(EntryKind.ANNOUNCED.entry(name));
      unreplayed.remove(name);
      unreplayed.remove(EntryKind.START.entry(name));
      unreplayed.remove(EntryKind.FAILED.entry(name));
      openSteps.remove(name);
    }
  }

  /** Notes that the handler has come across the entry of a call, if there is one. */
  public void replayCall(String name) {
    replay(name);
    reach(positionOf(name));
    movedSignals
        .entrySet()
        .removeIf(it -> it.getValue() < positionOf(name) && !isOfWaitFor(it.getKey(), name));
  }

  /** Returns whether an entry belongs to a wait for this signal that has a time-out. */
  private static boolean isOfWaitFor(String signal, String entry) {
    return entry.startsWith(EntryKind.START.entry(EntryKind.TIMER.entry(signal + ":")))
        || entry.startsWith(EntryKind.FIRST.entry(signal + ":"));
  }

  /** Notes that the handler has taken a signal, whose mark the history may have. */
  public void replayMark(String signal, String mark) {
    boolean isMoved =
        unreplayed.contains(mark)
            && Release02Histories.hasMarksInPlace(this)
            && (movedSignals.containsKey(signal) || isBehind(mark) || isAhead(mark));
    int before = reached;
    replayCall(mark);
    if (isMoved) {
      reached = before; // the calls before the mark are still in their places
      movedSignals.put(signal, positionOf(mark));
    }
  }

  /** Returns whether the handler has yet to make a call that came before a signal's mark. */
  private boolean isAhead(String mark) {
    // A failure is stored before the marks, and that of a predecessor needs no earlier call.
    return hasUnreplayedBefore(positionOf(mark))
        && EntryKind.FAILED.kindOfSubject(unreplayed.iterator().next()) != EntryKind.AFTER;
  }

  /** Notes that the handler has seen the entry at a position. */
  public void reach(int position) {
    reached = Math.max(reached, position);
  }

  /** Returns whether the handler has seen something that happened after this entry was stored. */
  boolean isBehind(String name) {
    return has(name) && positionOf(name) < reached;
  }

  /**
   * Notes that the handler asks for a timer without a name, and returns whether an earlier run has
   * started it at an earlier point. If so, the same holds for a like timer that follows at once.
   *
   * @param isAfterNewSignal whether the handler has taken a signal that no earlier run went on from
   */
  public boolean isLateTimer(String timer, boolean isAfterNewSignal) {
    String series = timer.substring(0, timer.lastIndexOf(':'));
    String start = EntryKind.START.entry(timer);
    boolean isLate =
        has(start)
            && (isBehind(start)
                || (isAfterNewSignal && Release02Histories.hasMarksInPlace(this))
                || Objects.equals(lateTimers.get(series), reached));
    if (isLate) {
      lateTimers.put(series, reached);
    }
    return isLate;
  }

  /** Notes that the handler waits for these, and has no stored decision among them. */
  public void replayWait(List<Awaitable> awaitables) {
    if (hasWaitAhead() && awaitables.stream().anyMatch(it -> waitAhead.isMetBy(it.entry()))) {
      waitAhead.forget();
      reach(positions);
      movedSignals
          .keySet()
          .retainAll(
              awaitables.stream()
                  .flatMap(it ->
                      it instanceof Awaitable.Signal signal
                          ? Stream.of(signal.name())
                          : Stream.of())
                  .toList());
    }
  }

  /** Returns whether an earlier run has come to a wait that still lies ahead of this run. */
  public boolean hasWaitAhead() {
    return !waitAhead.isEmpty();
  }

  /** Notes that the handler has started or asked for something, and may wait for it later. */
  public void askFor(String entry) {
    waitAhead.askFor(entry);
  }

  /** Lets the handler leave out the steps and the wait that an earlier run was in. */
  public void forgetOpenSteps() {
    openSteps.clear();
    waitAhead.markNear();
  }

  public boolean isReplayed() {
    return unreplayed.isEmpty() && openSteps.isEmpty() && movedSignals.isEmpty();
  }

  public boolean hasUnreplayedBefore(int position) {
    return !unreplayed.isEmpty() && positionOf(unreplayed.iterator().next()) < position;
  }

  /**
   * Passes over the versions, and the cancel at a step, that rolled back code has left in front of
   * the ending. No undo belongs to them.
   */
  public void passOverRolledBackCalls() {
    if (has(EntryKind.FIX)) {
      unreplayed.removeAll(unreplayed.stream().takeWhile(this::isVersionOrCancelAtStep).toList());
    }
  }

  private boolean isVersionOrCancelAtStep(String name) {
    return EntryKind.VERSION.matches(name)
        || (EntryKind.CANCELLED.matches(name)
            && EntryKind.STEP.matches(entries.get(name).value().asUtf8()));
  }

  /** Returns false for an undo that a deploy has added, until that undo has returned. */
  public boolean knowsUndoOf(String call) {
    return announcementOf(call).filter(Announcement::hasUndo).isPresent()
        || has(EntryKind.UNDONE.entry(call));
  }

  public boolean hasMetLastOfUndos() {
    return !unreplayed.contains(lastOfUndos);
  }

  public boolean hasUnreplayedOnlyAfterUndos() {
    return !isReplayed() && !hasUnreplayedBefore(positionOf(lastOfUndos));
  }

  /** Returns the oldest entry or open step that the handler has not come across. */
  public Optional<String> firstUnreplayed() {
    return Stream.concat(unreplayed.stream(), openSteps.stream()).findFirst();
  }

  /** Returns the name of a signal that the handler has taken out of place; there must be one. */
  public String movedSignal() {
    return movedSignals.keySet().iterator().next();
  }

  /** Returns the names of the entries that are accepted, in no order. */
  public List<String> names(BiPredicate<String, Entry> accepts) {
    return entries.keySet().stream().filter(it -> accepts.test(it, entries.get(it))).toList();
  }

  // ---- writing

  /** Meets {@code mesh.exact}, or lets the run {@link #begin} the history with that step. */
  public void makeExact() {
    replay(EntryNames.EXACT);
    unsent.makeExact();
    waitAhead.replaceAll(signals::standIn);
  }

  /** Requests {@code mesh.exact}, if the run is exact and the history lacks that step. */
  public void begin() {
    if (unsent.isExact() && !hasExactMark()) {
      hasOwnMark = true;
      entries.put(EntryNames.EXACT, next(Bytes.EMPTY));
      unsent.addExactMark();
    }
  }

  public void announce(String call, Announcement announcement) throws InterruptedException {
    store(EntryKind.ANNOUNCED.entry(call), announcement.toBytes());
  }

  public void store(String name, Bytes value) throws InterruptedException {
    store(name, value, 0);
  }

  void store(String name, Bytes value, long tookMillis) throws InterruptedException {
    add(value, UnsentRequests.store(name, value, tookMillis));
  }

  /** Adds the result of a step, which is in the outbox already. */
  public void addResult(String step, Bytes value) {
    entries.putIfAbsent(step, next(value));
  }

  public void startTimer(String name, long millis, String note) throws InterruptedException {
    add(Bytes.EMPTY, new StepRequest.Plain(new StepCommand.StartTimer(name, millis, note)));
  }

  public void startChild(StepRequest.Child child) throws InterruptedException {
    add(Bytes.EMPTY, child);
  }

  private void add(Bytes value, StepRequest request) throws InterruptedException {
    String entry = request.entry();
    if (EntryKind.of(entry).has(Trait.REPLAYED)) {
      begin();
    }
    unsent.add(request);
    Entry replaced = entries.put(entry, next(value));
    valueBytes -= replaced == null ? 0 : replaced.value().length();
    if (EntryKind.isCall(entry)) {
      lastCall = entry;
      awaited = List.of();
    } else if (EntryKind.UNDONE.matches(entry) || EntryKind.STANDS.matches(entry)) {
      lastCall = entry; // it rests on the calls before it, which can then not be withdrawn
    }
  }

  /** Takes back the entry of the latest call, and returns false if it is too late for that. */
  public boolean withdrawLastCall(String entry) {
    return lastCall.equals(entry) && unsent.withdraw(entry);
  }

  /** Asks the ledger to remove stored failures, from that of a step on. */
  void undo(String step, List<String> failures) throws InterruptedException {
    failures.forEach(entries::remove);
    unsent.add(UnsentRequests.store(EntryKind.UNDO.entry(), Bytes.utf8(step)));
    awaited = List.of(step);
    hasUndone = true;
  }

  public boolean hasUndone() {
    return hasUndone;
  }

  /** Notes what the handler waits for, see {@link #noteWith}. */
  public void awaits(List<Awaitable> awaitables) {
    awaited = awaitables.stream().map(Awaitable::entry).toList();
  }

  public WaitNote noteWith(List<String> working) {
    return WaitNote.of(working, awaited);
  }

  public void note(WaitNote note) throws InterruptedException {
    if (host.takesNotes()) {
      unsent.add(UnsentRequests.store(EntryKind.NOTE.entry(), note.toBytes()));
    }
  }

  /** Marks a step or a child that begins inside {@code uncancellable}, for later repairs. */
  public void markUncancellable(String call) throws InterruptedException {
    if (!unsent.isExact() && Behaviour.CAREFUL_REPAIRS.isAt(host.level())) {
      unsent.add(UnsentRequests.store(EntryKind.UNCANCELLABLE.entry(), Bytes.utf8(call)));
    }
  }

  /** Sets the state for the next batch. Of all states that a replay sets, only the last is sent. */
  public void publish(Bytes state) {
    published = Optional.of(state);
  }

  public void setKeyState(Bytes state) {
    keyState = Optional.of(state);
  }

  /** Requests the state of the key in an exact history, if the key has another one. */
  public void addKeyState() throws InterruptedException {
    if (unsent.isExact() && hasExactMark() && has(EntryKind.KEY)) {
      Entry first = find(EntryKind.KEY).orElseThrow();
      Bytes state = keyState.orElse(first.value());
      if (!state.equals(find(EntryKind.NEXT_KEY_STATE).orElse(first).value())) {
        store(EntryKind.NEXT_KEY_STATE.entry(), state);
      }
    }
  }

  /** Requests the tags, unless they are old values from a replay. */
  public void addTags() throws InterruptedException {
    if (isReplayed()) {
      tags.moveTo(unsent);
    }
  }

  /** Returns when the ledger has a reply. The history keeps only its name. */
  public void reply(String entry, Bytes value) throws InterruptedException {
    addState(); // a caller who has the reply also sees the state from before it
    add(Bytes.EMPTY, UnsentRequests.store(entry, value));
    unsent.flush();
  }

  /** Returns when the ledger has all requests. */
  public void flush() throws InterruptedException {
    addState();
    unsent.flush();
  }

  public void addState() throws InterruptedException {
    if (published.isPresent()
        && isReplayed()
        && !published.equals(find(EntryKind.STATE).map(Entry::value))) {
      store(EntryKind.STATE.entry(), published.get());
    }
  }
}
