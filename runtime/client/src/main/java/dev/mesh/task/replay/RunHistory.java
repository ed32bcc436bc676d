package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A run's copy of its task's history, with the requests that the ledger does not have yet. The
 * requests reach the ledger in their order. Used by one thread at a time.
 */
final class RunHistory {
  /** Requests are sent before they grow beyond this size together. */
  private static final int BATCH_BYTES = 128 * 1024;

  /** The entry at a position. The handler's own entries count in the order of their requests. */
  record Entry(int position, Bytes value) {}

  private final RunHost host;
  private final Map<String, Entry> entries = new HashMap<>();

  /** The entries of earlier runs that this run has not come across yet, oldest first. */
  private final Set<String> unreplayed = new LinkedHashSet<>();

  private List<StepRequest> unsent = new ArrayList<>();
  private int unsentBytes;
  private Optional<Bytes> published = Optional.empty();

  /** The number of the ledger's entries that were read. */
  private int read;

  private int positions;
  private boolean isCut;

  /** Whether the ledger knows that the handler uses steps. Any thread may read this. */
  private volatile boolean isBegunStored;

  RunHistory(HistoryPage first, RunHost host) {
    this.host = host;
    take(first, true);
  }

  // ---- reading

  /** Reads what the first page has left out. */
  void load() throws InterruptedException {
    while (isCut) {
      take(host.read(read), true);
    }
  }

  /** Reads the events that have happened during this run. */
  void refresh() throws InterruptedException {
    HistoryPage next;
    do {
      next = host.read(read);
      take(next, false);
    } while (next.isCut());
  }

  private void take(HistoryPage page, boolean isOfEarlierRuns) {
    for (Step step : page.entries()) {
      String name = step.name();
      if (!has(name) || name.startsWith(StepNames.ENDED)) {
        entries.put(name, new Entry(positions++, step.result()));
      }
      if (isOfEarlierRuns && StepNames.mustBeReplayed(name) && !isOldWait(name)) {
        unreplayed.add(name);
      }
      if (StepNames.authorOf(name) == StepNames.Author.HANDLER && !name.equals(StepNames.STATE)) {
        isBegunStored = true;
      }
    }
    read += page.entries().size();
    isCut = isOfEarlierRuns && page.isCut();
  }

  /**
   * Returns whether the ledger has made an entry from a wait or a failed child of data format 4.
   * That format had no such entry, so a handler could run a step before it again, or pass it by.
   */
  private boolean isOldWait(String name) {
    if (!has(StepNames.UPGRADED)) {
      return false;
    }
    String start = name.startsWith(StepNames.START) ? name : StepNames.START + name;
    return start.startsWith(StepNames.START + StepNames.RUN)
        ? find(start)
            .filter(it -> !ChildChecks.hasPayload(Started.Child.of(it.value())))
            .isPresent()
        : name.startsWith(StepNames.SLEEP) && !has(start);
  }

  /** Returns whether the handler has yet to come across an entry of data format 4. */
  boolean hasOldUnreplayed() {
    return !isReplayed()
        && find(StepNames.UPGRADED)
            .filter(mark -> entries.get(firstUnreplayed()).position() < mark.position())
            .isPresent();
  }

  Optional<Entry> find(String name) {
    return Optional.ofNullable(entries.get(name));
  }

  boolean has(String name) {
    return entries.containsKey(name);
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  boolean isBegunStored() {
    return isBegunStored;
  }

  /** Returns a position after all entries so far. */
  int nextPosition() {
    return positions++;
  }

  /** Notes that the handler has come across the entries of a step, a timer or a child. */
  void replay(String name) {
    if (!unreplayed.isEmpty()) {
      unreplayed.remove(name);
      unreplayed.remove(StepNames.START + name);
      unreplayed.remove(StepNames.FAILED + name);
    }
  }

  boolean isReplayed() {
    return unreplayed.isEmpty();
  }

  /** Returns the oldest entry that the handler has not come across; there must be one. */
  String firstUnreplayed() {
    return unreplayed.iterator().next();
  }

  // ---- writing

  void store(String name, Bytes value) throws InterruptedException {
    add(name, value, new StepRequest.Plain(new StepCommand.Store(name, value)));
  }

  void startTimer(String name, long millis, String note) throws InterruptedException {
    add(
        StepNames.START + name,
        Bytes.EMPTY,
        new StepRequest.Plain(new StepCommand.StartTimer(name, millis, note)));
  }

  void startChild(StepRequest.Child child) throws InterruptedException {
    add(StepNames.START + child.name(), Bytes.EMPTY, child);
  }

  private void add(String entry, Bytes value, StepRequest request) throws InterruptedException {
    if (unsentBytes + request.bytes() > BATCH_BYTES) {
      send();
    }
    entries.put(entry, new Entry(positions++, value));
    unsent.add(request);
    unsentBytes += request.bytes();
  }

  /** Sets the state for the next batch. Of all states that a replay sets, only the last is sent. */
  void publish(Bytes state) {
    published = Optional.of(state);
  }

  /** Returns when the ledger has all requests. */
  void flush() throws InterruptedException {
    addState();
    send();
  }

  /** Returns the requests that go with an output of this size, and sends those that do not fit. */
  List<StepRequest> takeUnsent(int outputBytes) throws InterruptedException {
    addState();
    if (unsentBytes + outputBytes > 2 * BATCH_BYTES) {
      send();
    }
    return unsent;
  }

  private void addState() throws InterruptedException {
    if (published.isPresent()
        && isReplayed()
        && !published.equals(find(StepNames.STATE).map(Entry::value))) {
      store(StepNames.STATE, published.get());
    }
  }

  private void send() throws InterruptedException {
    if (!unsent.isEmpty()) {
      host.store(unsent);
      isBegunStored = isBegunStored || unsent.stream().anyMatch(it -> !isState(it));
      unsent = new ArrayList<>();
      unsentBytes = 0;
    }
  }

  private static boolean isState(StepRequest request) {
    return request instanceof StepRequest.Plain it && it.command().name().equals(StepNames.STATE);
  }
}
