package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.replay.host.StepRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Runs the next tasks of a key behind its head, for a kind that changes only the key's state. Their
 * results leave with the head's. The first task that does more than to return a result and set the
 * state ends the batch, and runs later like any other.
 *
 * <p>The tasks run on another thread, so that a slow one cannot hold the earlier results back.
 */
final class KeyBatch {
  /** No task begins later than this after the start of the head. */
  private static final long BEGIN_MILLIS = 50;

  /** The report leaves at the latest so long after the start of the head. */
  private static final long END_MILLIS = 250;

  private static final int MAX_REPORT_BYTES = 128 * 1024;

  private final RunInput head;
  private final RunHost host;
  private final TaskHandler handler;
  private final Instant start;

  // This object guards the other fields.
  private final List<StepRequest> requests = new ArrayList<>();
  private long bytes;
  private Optional<HandlerRun> current = Optional.empty();
  private boolean isClosed;

  KeyBatch(RunInput head, RunHost host, TaskHandler handler, Instant start) {
    this.head = head;
    this.host = host;
    this.handler = handler;
    this.start = start;
  }

  /** Returns the head's report with the results of its batch, and with the request for the next. */
  RunOutput addTo(RunOutput own) {
    if (own.outcome() != Outcome.SUCCESS
        || !Behaviour.KEY_BATCHES.isAt(host.level())
        || head.metadata().turns().key().isEmpty()) {
      return own;
    }
    List<StepRequest> first = new ArrayList<>(own.requests());
    first.add(UnsentRequests.store(EntryKind.BATCH.entry(), Bytes.EMPTY));
    boolean hasRoom = add(first, own.output().length(), Long.MAX_VALUE);
    if (hasRoom && !head.batch().isEmpty() && mayBegin()) {
      stateIn(own).or(this::stateOfHead).ifPresent(this::runAndWait);
    }
    return new RunOutput(own.outcome(), own.output(), close());
  }

  private Optional<Bytes> stateOfHead() {
    return head.history().entries().stream()
        .filter(it -> it.kind() == EntryKind.KEY)
        .map(HistoryEntry::result)
        .findFirst();
  }

  private static Optional<Bytes> stateIn(RunOutput end) {
    return end.requests().stream()
        .filter(it -> EntryKind.NEXT_KEY_STATE.matches(it.entry()))
        .map(it -> ((StepCommand.Store) ((StepRequest.Plain) it).command()).value())
        .findFirst();
  }

  private long elapsedMillis() {
    return Duration.between(start, host.now()).abs().toMillis(); // the clock may jump back
  }

  private boolean mayBegin() {
    return elapsedMillis() < BEGIN_MILLIS;
  }

  private void runAndWait(Bytes state) {
    CountDownLatch ended = new CountDownLatch(1);
    try {
      host.execute(() -> {
        try {
          runAll(state);
        } finally {
          ended.countDown();
        }
      });
      var _ = ended.await(END_MILLIS - elapsedMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException | RejectedExecutionException stopping) {
      // The results so far still count, and an interrupt must not cut their report short.
    }
  }

  private void runAll(Bytes first) {
    Bytes state = first;
    for (StepClaims.Batched next : head.batch()) {
      RunInput task = inputOf(next, state);
      HandlerRun run = new BatchHost(host, task).run();
      if (!mayBegin() || !begin(run)) {
        return;
      }
      RunOutput end = host.inBatch(task, () -> run.runAlone(handler));
      Optional<Bytes> set = stateIn(end);
      List<StepRequest> more = new ArrayList<>(2);
      set.ifPresent(
          it -> more.add(UnsentRequests.store(EntryKind.BATCH_STATE.entry(next.ticket()), it)));
      more.add(UnsentRequests.store(EntryKind.BATCH_RESULT.entry(next.ticket()), end.output()));
      boolean isPlain =
          end.outcome() == Outcome.SUCCESS && end.requests().size() == more.size() - 1;
      if (!isPlain || !add(more, 0, MAX_REPORT_BYTES)) {
        return;
      }
      state = set.orElse(state);
    }
  }

  private RunInput inputOf(StepClaims.Batched next, Bytes state) {
    return RunInput.of(
        next.task(),
        new HistoryPage(List.of(new HistoryEntry(EntryKind.KEY, 0, state)), false),
        head.maxResult(),
        List.of(),
        Attempt.first(next.seed()));
  }

  private synchronized boolean begin(HandlerRun run) {
    current = Optional.of(run);
    return !isClosed;
  }

  /** Adds requests unless the report would pass a size. Returns whether more may follow. */
  private synchronized boolean add(List<StepRequest> more, int outputBytes, long maxBytes) {
    bytes += outputBytes + more.stream().mapToLong(StepRequest::bytes).sum();
    if (!isClosed && bytes <= maxBytes) {
      requests.addAll(more);
    }
    return !isClosed && bytes <= MAX_REPORT_BYTES;
  }

  /** Stops the run that still works, and returns the requests so far. */
  private synchronized List<StepRequest> close() {
    isClosed = true;
    current.ifPresent(HandlerRun::stop);
    return List.copyOf(requests);
  }
}
