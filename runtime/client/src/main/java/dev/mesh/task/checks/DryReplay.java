package dev.mesh.task.checks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Watches one run from its start, and compares it with a replay in which no step works. {@link
 * Trace} has the comparison, and {@link Inputs} its data.
 */
public final class DryReplay {
  private final TaskHandler handler;
  private final RunChecks checks;
  private final List<Trace.Call> calls = Collections.synchronizedList(new ArrayList<>());
  private final Map<String, Bytes> values = new ConcurrentHashMap<>();

  /** The latest first. */
  private final Deque<RunInput> awards = new ConcurrentLinkedDeque<>();

  public DryReplay(TaskHandler handler, RunChecks checks) {
    this.handler = handler;
    this.checks = checks;
  }

  /**
   * Begins a turn. A kept run has a token, an attempt and tags for each, and its inputs may rightly
   * show any of them.
   */
  public void begin(RunInput it) {
    awards.addFirst(it.with(HistoryPage.EMPTY).withoutBatch());
    calls.replaceAll(call -> new Trace.Call(call.entry(), Map.of()));
  }

  /** See {@link RunHost#noteCall}. */
  public void noteCall(String entry, Object given) {
    Trace.Call call = new Trace.Call(entry, Inputs.of(given));
    call.inputs().keySet().removeIf(it -> checks.isExempt(entry, it));
    calls.add(call);
  }

  /** Checks a run that has ended or waits. Call this before the ledger gets that report. */
  public void check(RunHost host, RunOutput end) {
    if (!Set.of(Outcome.SUCCESS, Outcome.CONTINUED, Outcome.SUSPENDED).contains(end.outcome())) {
      return;
    }
    List<HistoryEntry> history = ask(() -> historyAfter(host, end)).orElse(List.of());
    if (history.stream().map(HistoryEntry::name).noneMatch(DryReplay::isOwnCall)) {
      return; // such a handler may do its work without steps
    }
    if (end.outcome() == Outcome.CONTINUED
        && history.stream().anyMatch(it -> it.kind() == EntryKind.CANCEL)) {
      return; // the replay would get a cancel that the run has not seen
    }
    Trace trace = Trace.of(calls, end, history);
    HistoryPage page = new HistoryPage(history, false);
    RunInput latest = awards.getFirst().with(page);
    Optional<String> found = find(host, trace, latest);
    if (found.isEmpty()) {
      checks.onPass(Recording.of(latest, values, trace));
      return;
    }
    boolean isDueToAward =
        awards.size() > 1
            && !find(host, trace, awards.getLast().with(page)).equals(found)
            && find(host, trace, latest).equals(found);
    if (!isDueToAward) {
      checks.onFinding(host, found.get());
    }
  }

  private Optional<String> find(RunHost host, Trace trace, RunInput task) {
    Supplier<Trace> replay =
        () ->
            new DryHost(host.level(), host.compat(), host.interceptors(), it -> load(host, it))
                .trace(task, handler);
    return trace.finding(task.id(), checks.later(replay), replay);
  }

  private static boolean isOwnCall(String entry) {
    return switch (EntryKind.of(entry)) {
      case START, FAILED, TAKEN, HEARD -> true;
      case STEP -> !entry.startsWith("mesh.");
      default -> false;
    };
  }

  private Optional<Bytes> load(RunHost host, LargeValue value) {
    Optional<Bytes> content = ask(() -> host.getValue(value));
    content.ifPresent(it -> values.put(value.name(), it));
    return content;
  }

  /** Returns nothing after a failure, because a check must not cost a task its report. */
  private static <T> Optional<T> ask(Callable<T> request) {
    try {
      return Optional.of(request.call());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (Exception e) {
      return Optional.empty();
    }
  }

  private static List<HistoryEntry> historyAfter(RunHost host, RunOutput end)
      throws InterruptedException {
    List<HistoryEntry> entries = new ArrayList<>();
    HistoryPage page;
    do {
      page = host.read(entries.size());
      entries.addAll(page.entries());
    } while (page.isCut());
    // The run has gone on from the noted wait.
    entries.removeIf(it -> it.name().equals(EntryKind.NOTE.entry()));
    end.requests().stream()
        .filter(StepRequest::showsSteps)
        .forEach(it -> entries.add(new HistoryEntry(it.entry(), 0, valueOf(it))));
    return withoutUnreadSignals(entries);
  }

  /** A listener of the replay would hear a signal that has come too late for the run. */
  private static List<HistoryEntry> withoutUnreadSignals(List<HistoryEntry> entries) {
    Set<String> names = entries.stream().map(HistoryEntry::name).collect(Collectors.toSet());
    return entries.stream()
        .filter(it ->
            !it.isSignal()
                || !names.contains(EntryNames.EXACT)
                || names.contains(EntryKind.TAKEN.entry(it.name()))
                || names.contains(EntryKind.HEARD.entry(it.name())))
        .toList();
  }

  private static Bytes valueOf(StepRequest request) {
    if (request instanceof StepRequest.Child it) {
      return new Started.Child("unborn", it.check(), it.isDetached()).toBytes();
    }
    return ((StepRequest.Plain) request).command() instanceof StepCommand.Store it
        ? it.value()
        : Bytes.EMPTY;
  }
}
