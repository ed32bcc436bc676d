package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.StepRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/**
 * The requests of a run that the ledger does not have yet. Thread-safe.
 *
 * <p>Requests wait for the handler's next wait or step, and keep their order. Results of steps
 * overtake them: they leave by themselves, because the handler may compute for long before its next
 * call. They linger only so long that a quick next call can share their commit.
 */
public final class UnsentRequests {
  /**
   * The step in front of the first result that its JSON alone would change. A worker of 0.4 cannot
   * meet it, and so leaves the task to newer ones.
   */
  public static final String ADDITIONS = "mesh.additions";

  /**
   * The first step of an exact history. It takes the place of {@code begun:} and of {@link
   * #ADDITIONS}.
   */
  public static final StepRequest EXACT = new StepRequest.Plain(StepCommand.Store.EXACT);

  /** Requests are sent before they grow beyond this size together. */
  private static final int BATCH_BYTES = 128 * 1024;

  private static final long RESULT_LINGER_MILLIS = 1;

  /** A first step that ends sooner needs no report of its start. */
  private static final long START_LINGER_MILLIS = 10;

  /** With so many results of repeatable steps unstored, the next step waits. */
  private static final int MAX_REPEATABLE = 32;

  /** All chunks but the first wait so long for further ones. */
  private static final long CHUNK_LINGER_MILLIS = 20;

  private final RunHost host;
  public final ShieldedSteps shielded = new ShieldedSteps();
  private final Deque<StepRequest> results = new ArrayDeque<>();
  private final Deque<StepRequest> others = new ArrayDeque<>();
  private int bytes;

  /**
   * Chunks join the results only between two sendings, so that a steady stream lets each sending
   * end.
   */
  private final List<StepRequest> gathered = new ArrayList<>();

  private long chunks;
  private boolean hasChunksOutsideSteps;

  /** The requests that say that a first or repeatable step has begun, which does not wait. */
  private List<StepRequest> start = List.of();

  /** What {@link #start} was when the latest batch left. */
  private List<StepRequest> startAtBatch = List.of();

  /** The repeatable steps among {@link #results}. */
  private final Set<String> repeatable = new HashSet<>();

  /** The notes that go with the next batch, and are not worth one of their own, by their names. */
  private final Map<String, StepRequest> riders = new LinkedHashMap<>();

  /** The steps whose results must not be stored without {@link #ADDITIONS}. */
  private final Set<String> withAdditions = new HashSet<>();

  private boolean hasAdditionsStep;
  private long batches;
  private boolean isSending;
  private CountDownLatch sendingEnded = new CountDownLatch(0);
  private boolean isClosed;

  /** The thread that sends lingering requests now. */
  private Optional<Thread> background = Optional.empty();

  /** Whether the ledger knows that the handler uses steps. */
  private volatile boolean isBegunStored;

  private volatile boolean isExact;

  /** Whether {@link #EXACT} leads the next report. It is not worth a report of its own. */
  private boolean isExactMarkDue;

  public UnsentRequests(RunHost host) {
    this.host = host;
  }

  public static StepRequest store(String name, Bytes value) {
    return store(name, value, 0);
  }

  static StepRequest store(String name, Bytes value, long tookMillis) {
    return new StepRequest.Plain(new StepCommand.Store(name, value, tookMillis));
  }

  void makeExact() {
    isExact = true;
  }

  boolean isExact() {
    return isExact;
  }

  synchronized void addExactMark() {
    isExactMarkDue = true;
  }

  /** Returns the request that tells the ledger that the handler uses steps. */
  public StepRequest begun() {
    return isExact ? EXACT : new StepRequest.Plain(StepCommand.Store.BEGUN);
  }

  public boolean isBegunStored() {
    return isBegunStored;
  }

  void markBegunStored() {
    isBegunStored = true;
  }

  public synchronized void markAdditionsStored() {
    hasAdditionsStep = true;
  }

  public synchronized void expectAdditions(String step) {
    withAdditions.add(step);
  }

  // ---- adding

  public void add(StepRequest request) throws InterruptedException {
    if (wouldExceed(request.bytes(), BATCH_BYTES)) {
      flush();
    }
    synchronized (this) {
      others.add(request);
      bytes += request.bytes();
    }
  }

  private synchronized boolean wouldExceed(int more, int max) {
    return bytes + more > max;
  }

  public void addResult(String step, Bytes value) {
    addResult(step, value, 0);
  }

  public synchronized void addResult(String step, Bytes value, long tookMillis) {
    if (!isClosed) {
      releaseChunks();
      if (withAdditions.remove(step) && !hasAdditionsStep && !isExact) {
        hasAdditionsStep = true;
        results.add(store(ADDITIONS, Bytes.utf8("true")));
        bytes += results.getLast().bytes();
      }
      results.add(store(step, value, tookMillis));
      bytes += results.getLast().bytes();
      long present = batches;
      linger(RESULT_LINGER_MILLIS, () -> batches == present && !results.isEmpty());
    }
  }

  /** Adds a result that lingers as long as a start, so that further steps share its commit. */
  public synchronized void addRepeatableResult(String step, Bytes value, long tookMillis) {
    if (!isClosed) {
      releaseChunks();
      results.add(store(step, value, tookMillis));
      bytes += results.getLast().bytes();
      repeatable.add(step);
      linger(START_LINGER_MILLIS, () -> repeatable.contains(step));
    }
  }

  /**
   * Returns whether the ledger lacks only a few results of repeatable steps. They fit into one
   * report, so the note of a further step is never stored without them.
   */
  public synchronized boolean holdsOnlyRepeatable() {
    return others.isEmpty()
        && gathered.isEmpty()
        && results.size() == repeatable.size()
        && results.size() < MAX_REPEATABLE
        && bytes <= BATCH_BYTES;
  }

  /**
   * Sends what leaves by itself, if so many more bytes would be too much. Any thread may call this.
   */
  public void makeRoom(int more) throws InterruptedException {
    if (wouldExceed(more, BATCH_BYTES)) {
      sendResults();
    }
  }

  public synchronized void addChunk(String step, Bytes data) {
    if (isClosed) {
      throw new CancellationException("this run of the handler has ended, and emits nothing more");
    }
    StepRequest chunk = store(EntryNames.chunk(++chunks, step), data);
    hasChunksOutsideSteps = hasChunksOutsideSteps || step.isEmpty();
    gathered.add(chunk);
    bytes += chunk.bytes();
    if (gathered.size() == 1) {
      lingerChunks();
    }
  }

  /** The ledger withdraws such chunks when the next award emits, because it expects a replay. */
  public synchronized boolean hasChunksOutsideSteps() {
    return hasChunksOutsideSteps;
  }

  private void lingerChunks() {
    linger(chunks == 1 ? 0 : CHUNK_LINGER_MILLIS, () -> !gathered.isEmpty());
  }

  private void releaseChunks() {
    results.addAll(gathered);
    gathered.clear();
  }

  /** Sends a note by itself after a time, unless the run has ended by then. */
  void addLater(String note, Bytes value, long millis) {
    host.later(millis, () -> addResult(note, value));
  }

  public synchronized void addStart(StepRequest note) {
    start = isExact ? List.of(note) : List.of(begun(), note);
    linger(START_LINGER_MILLIS, () -> !start.isEmpty());
  }

  public synchronized void addRider(StepRequest request) {
    riders.put(request.entry(), request);
  }

  /** Takes a request back, and returns false if it has left already. */
  synchronized boolean withdraw(String entry) {
    return others.removeIf(it -> it.entry().equals(entry));
  }

  // ---- sending

  /** Returns when the ledger has all requests. */
  void flush() throws InterruptedException {
    whenSent(this::beginSending);
    send(true);
  }

  /** Returns when the ledger has all that leaves by itself. Any thread may call this. */
  public void sendResults() throws InterruptedException {
    whenSent(() -> {
      if (isClosed) {
        throw new CancellationException("the run of this step has ended");
      }
      beginSending();
    });
    send(false);
  }

  /**
   * Does an action inside the monitor, once no thread sends. Waits outside the monitor, so that a
   * virtual thread leaves its carrier to the sender.
   */
  private void whenSent(Runnable action) throws InterruptedException {
    while (true) {
      CountDownLatch end;
      synchronized (this) {
        if (!isSending) {
          action.run();
          return;
        }
        end = sendingEnded;
      }
      end.await();
    }
  }

  private void linger(long millis, BooleanSupplier isDue) {
    host.later(
        millis,
        () -> {
          synchronized (this) {
            // A thread that sends now goes on until nothing is left.
            if (isClosed || isSending || !isDue.getAsBoolean()) {
              return;
            }
          }
          try {
            host.execute(this::sendLingering);
          } catch (RejectedExecutionException stopping) {
            // The handler's next call sends the requests.
          }
        });
  }

  private void sendLingering() {
    synchronized (this) {
      if (isClosed || isSending) {
        return;
      }
      beginSending();
      background = Optional.of(Thread.currentThread());
    }
    try {
      send(false);
    } catch (InterruptedException | RuntimeException e) {
      // The requests stay here, so the handler's next call meets the same failure.
    } finally {
      synchronized (this) {
        background = background.filter(it -> !it.equals(Thread.currentThread()));
        if (isClosed) {
          Thread.interrupted();
        }
      }
    }
  }

  private void send(boolean withOthers) throws InterruptedException {
    List<StepRequest> batch = nextBatch(withOthers);
    try {
      while (!batch.isEmpty()) {
        host.store(batch);
        isBegunStored = isBegunStored || batch.stream().anyMatch(StepRequest::showsSteps);
        forget(batch);
        batch = nextBatch(withOthers);
      }
    } finally {
      if (!batch.isEmpty()) {
        endSending();
      }
    }
  }

  /** Returns the requests for one report. If there are none, the sending has ended. */
  private synchronized List<StepRequest> nextBatch(boolean withOthers) {
    List<StepRequest> batch = new ArrayList<>();
    int size = 0;
    int complete = 0; // ADDITIONS stays with the result that follows it
    for (StepRequest it : withOthers ? queued() : results) {
      size += it.bytes();
      if (size > BATCH_BYTES && complete > 0) {
        batch.subList(complete, batch.size()).clear();
        break;
      }
      batch.add(it);
      complete = it.entry().equals(ADDITIONS) ? complete : batch.size();
    }
    boolean hasNote = batch.stream().anyMatch(it -> EntryKind.NOTE.matches(it.entry()));
    if (!hasNote && (!batch.isEmpty() || !withOthers)) {
      batch.addAll(0, start);
    }
    if (batch.isEmpty()) {
      endSending();
      return batch;
    }
    batches++;
    startAtBatch = start;
    addRiders(batch, true);
    // Without a note, a refused report would pass for the last one, and let a clean-up begin.
    if (!hasNote && start.isEmpty() && host.takesNotes()) {
      batch.add(store(EntryKind.WORKING.entry(), Bytes.EMPTY));
    }
    return batch;
  }

  /** The marks lead a report, because the start of a child depends on them. */
  private void addRiders(List<StepRequest> report, boolean mayRunAgain) {
    for (StepRequest rider : riders.values()) {
      EntryKind kind = EntryKind.of(rider.entry());
      if (mayRunAgain || kind.has(EntryKind.Trait.SHOWN)) {
        report.add(kind == EntryKind.FIX ? 0 : report.size(), rider);
      }
    }
    if (isExactMarkDue) {
      report.add(0, EXACT);
    }
  }

  private List<StepRequest> queued() {
    List<StepRequest> all = new ArrayList<>(results);
    all.addAll(others);
    return all;
  }

  @SuppressWarnings("ReferenceEquality") // an equal request may have been added since
  private synchronized void forget(List<StepRequest> sent) {
    // A step may have begun while the batch was under way.
    if (start == startAtBatch && sent.stream().anyMatch(it -> EntryKind.NOTE.matches(it.entry()))) {
      start = List.of();
    }
    for (StepRequest it : sent) {
      if (results.peek() == it || others.peek() == it) {
        bytes -= (results.peek() == it ? results : others).remove().bytes();
      }
      if (riders.get(it.entry()) == it) {
        riders.remove(it.entry());
      }
      repeatable.remove(it.entry());
      shielded.confirm(it.entry());
      isExactMarkDue = isExactMarkDue && it != EXACT;
    }
  }

  private void beginSending() {
    isSending = true;
    sendingEnded = new CountDownLatch(1);
    releaseChunks();
  }

  private synchronized void endSending() {
    isSending = false;
    sendingEnded.countDown();
    if (!gathered.isEmpty()) {
      lingerChunks();
    }
  }

  // ---- the end

  /**
   * Returns the requests that go with an output of this size, and sends those that do not fit.
   *
   * @param mayRunAgain false drops the notes that only later runs would read
   */
  public List<StepRequest> takeRest(int outputBytes, boolean mayRunAgain)
      throws InterruptedException {
    whenSent(() -> {
      isClosed = true;
      releaseChunks();
    });
    if (wouldExceed(outputBytes, 2 * BATCH_BYTES)) {
      flush();
    }
    synchronized (this) {
      List<StepRequest> rest = queued();
      addRiders(rest, mayRunAgain);
      return rest;
    }
  }

  /** Begins again for the next award of a kept run, after the ledger has stored the rest. */
  public synchronized void reopen(List<StepRequest> rest) {
    forget(rest);
    results.clear();
    repeatable.clear();
    others.clear();
    bytes = 0;
    start = List.of();
    chunks = 0;
    isClosed = false;
  }

  /** Lets nothing leave by itself any more. */
  public synchronized void close() {
    isClosed = true;
    background.filter(it -> !it.equals(Thread.currentThread())).ifPresent(Thread::interrupt);
  }
}
