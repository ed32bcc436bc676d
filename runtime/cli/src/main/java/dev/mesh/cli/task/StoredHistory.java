package dev.mesh.cli.task;

import dev.mesh.client.ClientException;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.task.json.runs.Claiming.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The whole history of a task, with references in place of its large values. */
record StoredHistory(List<Entry> entries, int pages) {

  static StoredHistory read(TaskCalls tasks, String id) {
    List<Entry> entries = new ArrayList<>();
    int pages = 0;
    for (Optional<Integer> from = Optional.of(0); from.isPresent(); pages++) {
      HistoryJson page = new WorkflowCalls(tasks).history(id, from.get()).value();
      page.entries().forEach(it -> entries.add(new Entry(it.name(), it.bytes())));
      from = page.next();
    }
    return new StoredHistory(entries, pages);
  }

  /** Returns what a read of a listed task yields; empty if the mesh has dropped the task since. */
  static <T> Optional<T> unlessDropped(Supplier<T> read) {
    return ClientException.unless("gone", () -> ClientException.unless("not-found", read))
        .flatMap(it -> it);
  }

  boolean has(String name) {
    return find(name).isPresent();
  }

  private Optional<Bytes> find(String name) {
    return entries.stream()
        .filter(it -> it.name().equals(name))
        .map(Entry::value)
        .reduce((a, b) -> b);
  }

  /**
   * Returns the history with the note of a wait for signals, which the ledger adds only when that
   * wait ends. A call of {@code version} before the wait depends on the note.
   */
  StoredHistory waitingFor(List<String> signals) {
    if (signals.isEmpty()) {
      return this;
    }
    WaitNote note =
        WaitNote.of(List.of(), signals.stream().distinct().map(this::nextSignal).toList());
    List<Entry> noted = new ArrayList<>(entries);
    noted.removeIf(it -> EntryKind.NOTE.matches(it.name()));
    noted.add(new Entry(EntryKind.NOTE.entry(), note.toBytes()));
    return new StoredHistory(noted, pages);
  }

  private String nextSignal(String name) {
    long arrived =
        entries.stream()
            .map(Entry::name)
            .filter(it -> EntryKind.SIGNAL.matches(it) && EntryNames.signalOf(it).equals(name))
            .count();
    return EntryNames.signal(name, (int) arrived + 1);
  }

  /** Returns whether a handler has come to a step, a wait or a child of this task. */
  boolean hasBegun() {
    return has(EntryKind.BEGUN.entry())
        || has(EntryKind.NOTE.entry())
        || entries.stream().anyMatch(it -> EntryKind.of(it.name()).has(Trait.REPLAYED));
  }

  /** Returns the names of the signals in the handler's latest wait, unless that wait is over. */
  List<String> awaitedSignals() {
    List<String> awaited =
        WaitNote.fromBytes(find(EntryKind.NOTE.entry()).orElse(Bytes.EMPTY)).awaited();
    boolean isCancelDue = has(EntryKind.CANCEL.entry()) && !has(EntryKind.CANCELLED.entry());
    return isCancelDue || awaited.stream().anyMatch(this::hasOutcome)
        ? List.of()
        : awaited.stream().filter(EntryKind.SIGNAL::matches).map(EntryNames::signalOf).toList();
  }

  private boolean hasOutcome(String name) {
    return has(name)
        || has(EntryKind.FAILED.entry(name))
        || find(EntryKind.ENDED.entry(name)).filter(it -> !it.isEmpty()).isPresent();
  }
}
