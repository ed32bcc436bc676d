package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.history.Requests.Role;
import java.util.Map;
import java.util.TreeMap;

/**
 * The totals of the signals that wait behind those of an open task's history. They count against
 * the bounds of that history, so it can take all of them at any time.
 *
 * @param first the number of the row with the oldest signal
 * @param counts how many signals have each name
 * @param plain how many of them start no next task
 * @param bytes the size of their entries, with those of their ids
 * @param spareBytes see {@link HistoryEntry#spareBytes}
 */
public record SignalBacklog(
    long first, Map<String, Integer> counts, int plain, int bytes, int spareBytes, int largeBytes) {
  public static final SignalBacklog NONE = new SignalBacklog(0, Map.of(), 0, 0, 0, 0);

  /** A signal, and the entry with its id. */
  public record Pair(HistoryEntry sent, HistoryEntry signal) {
    public int bytes() {
      return sent.bytes() + signal.bytes();
    }

    /** Returns the pair as one with which its task has not begun. */
    public Pair asLater() {
      return Requests.hasRole(sent, Role.FIRST)
          ? new Pair(Requests.withRole(sent, Role.STARTS), signal)
          : this;
    }

    public Pair asStarting() {
      return new Pair(Requests.withRole(sent, Role.STARTS), signal);
    }

    public History addTo(History history) {
      return history.plus(sent).plus(QueuedSignals.asNext(history, signal));
    }
  }

  public static SignalBacklog of(History history) {
    return history.hasSignals()
        ? history
            .find(EntryKind.BACKLOG)
            .filter(it -> !it.result().isEmpty())
            .map(it -> readFrom(new BinaryReader(it.result())))
            .orElse(NONE)
        : NONE;
  }

  private static SignalBacklog readFrom(BinaryReader in) {
    Map<String, Integer> counts = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      counts.put(in.text(), in.i32());
    }
    return new SignalBacklog(in.i64(), counts, in.i32(), in.i32(), in.i32(), in.i32());
  }

  /** Stores the totals. An empty backlog keeps its entry, because runs rely on positions. */
  public History storeIn(History history) {
    BinaryWriter out = new BinaryWriter(64);
    if (!isEmpty()) {
      out.list(counts.entrySet(), (it, to) -> to.text(it.getKey()).i32(it.getValue()));
      out.i64(first).i32(plain).i32(bytes).i32(spareBytes).i32(largeBytes);
    }
    return history.replacing(new HistoryEntry(EntryKind.BACKLOG, 0, out.done()));
  }

  public boolean isEmpty() {
    return counts.isEmpty();
  }

  /** Returns whether an entry is a signal of a name that waits here. */
  public boolean mayHave(String entry) {
    return EntryKind.SIGNAL.matches(entry) && counts.containsKey(EntryNames.signalOf(entry));
  }

  public int size() {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  public SignalBacklog withFirst(Pair pair) {
    return counting(pair, 1, first - 1);
  }

  public SignalBacklog withLast(Pair pair) {
    return counting(pair, 1, first);
  }

  public SignalBacklog withoutFirst(Pair pair) {
    return counting(pair, -1, first + 1);
  }

  public SignalBacklog replacing(Pair old, Pair next) {
    return counting(next, 1, first).counting(old, -1, first);
  }

  private SignalBacklog counting(Pair pair, int sign, long nextFirst) {
    Map<String, Integer> next = new TreeMap<>(counts);
    next.merge(
        EntryNames.signalOf(pair.signal().name()),
        sign,
        (old, more) -> old + more == 0 ? null : old + more);
    return new SignalBacklog(
        nextFirst,
        next,
        plain + (Requests.hasRole(pair.sent(), Role.PLAIN) ? sign : 0),
        bytes + sign * pair.bytes(),
        spareBytes + sign * pair.signal().spareBytes(),
        largeBytes + sign * pair.signal().largeBytes());
  }
}
