package dev.mesh.client;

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
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** The whole history of a task, with references in place of its large values. */
@API(status = API.Status.INTERNAL)
public record StoredHistory(List<Entry> entries, int pages) {

  public static StoredHistory read(TaskCalls tasks, String id) {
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
  public static <T> Optional<T> unlessDropped(Supplier<T> read) {
    return ClientException.unless("gone", () -> ClientException.unless("not-found", read))
        .flatMap(it -> it);
  }

  public boolean has(String name) {
    return find(name).isPresent();
  }

  public Optional<Bytes> find(String name) {
    return entries.stream()
        .filter(it -> it.name().equals(name))
        .map(Entry::value)
        .reduce((a, b) -> b);
  }

  /**
   * Returns the history with the note of a wait for signals, which the ledger adds only when that
   * wait ends. A call of {@code version} before the wait depends on the note.
   */
  public StoredHistory waitingFor(List<String> signals) {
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

  /**
   * Returns whether a handler has come to a step, a wait or a child of its own. A handler that has
   * only called {@code version} or {@code uuid} may do its work without steps.
   */
  public boolean hasBegun() {
    WaitNote note = note();
    List<String> calls =
        Stream.of(
                entries.stream()
                    .map(Entry::name)
                    .filter(it -> EntryKind.of(it).has(Trait.REPLAYED)),
                note.working().stream(),
                note.awaited().stream())
            .flatMap(it -> it)
            .filter(it -> !it.equals(EntryNames.EXACT))
            .toList();
    // A failed step leaves no name, so the mark counts unless a library's step may have left it.
    return calls.stream().anyMatch(StoredHistory::isOwnCall)
        || (has(EntryNames.EXACT) && calls.isEmpty() && !has(EntryKind.STATE.entry()))
        || (has(EntryKind.BEGUN.entry()) && calls.stream().noneMatch(StoredHistory::isOfLibrary));
  }

  private static boolean isOwnCall(String name) {
    return !isOfLibrary(name)
        && !EntryKind.VERSION.matches(name)
        && !EntryKind.CANCELLED.matches(name);
  }

  private static boolean isOfLibrary(String step) {
    return step.startsWith("mesh.");
  }

  public WaitNote note() {
    return WaitNote.fromBytes(find(EntryKind.NOTE.entry()).orElse(Bytes.EMPTY));
  }

  /** Returns the names of the signals in the handler's latest wait, unless that wait is over. */
  public List<String> awaitedSignals() {
    List<String> awaited = note().awaited();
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
