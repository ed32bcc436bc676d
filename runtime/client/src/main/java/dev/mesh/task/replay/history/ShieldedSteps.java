package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.replay.host.HandlerWork;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.usercode.Interrupter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a cancel from repeating the steps inside {@code uncancellable}. The mesh refuses the
 * reports of a stopped run, but passes the results of these steps on to the clean-up. Thread-safe.
 */
public final class ShieldedSteps {
  /** The results that the mesh has not confirmed. */
  private final Map<String, Bytes> results = new LinkedHashMap<>();

  /**
   * The threads in steps that start at most once, whose outcome an interrupt would make unknown.
   */
  private final List<Interrupter> spared = new ArrayList<>();

  private int working;

  /** Does the work of a step, or waits for it, on this thread. */
  public <T, E extends Throwable> T during(StepWork step, HandlerWork<T, E> work) throws E {
    if (!step.isShielded) {
      return work.call();
    }
    Optional<Interrupter> thread =
        Optional.of(Interrupter.ofThisThread()).filter(any -> step.isAtMostOnce);
    synchronized (this) {
      working++;
      thread.ifPresent(spared::add);
    }
    try {
      return work.call();
    } finally {
      synchronized (this) {
        working--;
        thread.ifPresent(spared::remove);
      }
    }
  }

  public synchronized boolean isWorking() {
    return working > 0;
  }

  /** Interrupts a thread of a stopped run, unless it is spared. */
  public synchronized void interrupt(Interrupter thread) {
    if (!spared.contains(thread)) {
      thread.interrupt();
    }
  }

  public synchronized void addResult(String step, Bytes value) {
    results.put(step, value);
  }

  synchronized void confirm(String entry) {
    results.remove(entry);
  }

  /** Returns the marks for a report that has these results, and may be refused. */
  public synchronized List<StepRequest> marksFor(List<StepRequest> report) {
    if (results.isEmpty()) {
      return List.of();
    }
    return report.stream()
        .filter(it -> results.containsKey(it.entry()))
        .map(it -> UnsentRequests.store(EntryKind.LATE_RESULT.entry(it.entry()), Bytes.EMPTY))
        .toList();
  }

  /** Returns the results for the report of a stopped run, as far as they fit. */
  public synchronized List<StepRequest> lateResults() {
    List<StepRequest> late = new ArrayList<>();
    int room = History.MAX_VALUE_BYTES;
    for (Map.Entry<String, Bytes> it : results.entrySet()) {
      if (it.getValue().length() <= room) {
        room -= it.getValue().length();
        late.add(UnsentRequests.store(EntryKind.LATE_RESULT.entry(it.getKey()), it.getValue()));
      }
    }
    return late;
  }
}
