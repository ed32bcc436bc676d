package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.tasks.history.EntryKind.Author;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The room of an exact history beyond its {@link LedgerBounds}, so that callers who poll cannot
 * keep its task from ending.
 *
 * <ul>
 *   <li>The handler gets back the room that its receipts of signals take.
 *   <li>Once the handler needs that reserve, the task takes no more requests.
 *   <li>The senders' reserve is for the names that have not filled the history.
 * </ul>
 */
public record Reserve(int entries, int bytes) {
  public static final Reserve NONE = new Reserve(0, 0);

  /** A name is rare while it has less than one of so many parts of the senders' room. */
  private static final int PARTS = 10;

  /** The senders' reserve has one of so many parts of their bytes. The largest signal fits. */
  private static final int BYTE_PARTS = 4;

  /** So many signals of a name are searched for an answer. */
  private static final int SEARCHED = 100;

  /** Returns the handler's reserve once the history has these commands. */
  public static Reserve ofHandler(
      History history, List<StepCommand> commands, LedgerBounds bounds) {
    int entries = history.list().receipts();
    int bytes = history.list().receiptBytes();
    for (StepCommand command : commands) {
      if (command.kind().isReceipt()) {
        entries++;
        bytes += command.entryBytes();
      }
    }
    // A worker may also store receipts of signals that never came.
    return new Reserve(
        Math.min(entries, history.list().count(Author.SENDER)),
        Math.min(bytes, 2 * bounds.historyBytes()));
  }

  /** Returns whether the signals of a name are requests for which the handler has no room left. */
  public static boolean turnsAway(History history, String name, LedgerBounds bounds) {
    int free = history.has(EntryKind.BEGUN) ? 1 : 0;
    return !history.hasRoomBesideValues(
            Author.HANDLER, -free, -free * EntryKind.BEGUN.entry().length(), bounds)
        && !isEnding(history)
        && isRequest(history, name);
  }

  /** Returns the reserve for the signals of a name. */
  public static Reserve ofSender(History history, String name, LedgerBounds bounds) {
    int count = QueuedSignals.count(history, name);
    int outside = SignalBacklog.of(history).counts().getOrDefault(name, 0);
    boolean isRare =
        2 * (count + outside) < bounds.historyEntries() / PARTS
            && signals(name, count).mapToLong(it -> bytesOf(history, it)).sum()
                < bounds.historyBytes() / PARTS;
    return isRare && !isRequest(history, name)
        ? new Reserve(bounds.historyEntries() / PARTS, bounds.historyBytes() / BYTE_PARTS)
        : NONE;
  }

  /** Returns how much of its nearest bound any history has used, without the reserves. */
  public static int usedPercent(History history, LedgerBounds bounds) {
    EntryList all = history.list();
    SignalBacklog backlog = SignalBacklog.of(history);
    int rooms = isEnding(history) ? 2 : 1;
    int entries =
        Math.max(all.count(Author.HANDLER) / rooms, all.count(Author.SENDER) + 2 * backlog.size());
    int bytes =
        Math.max(
            (all.bytes(Author.HANDLER) - all.spareBytes(Author.HANDLER)) / rooms,
            all.bytes(Author.SENDER)
                - all.spareBytes(Author.SENDER)
                + backlog.bytes()
                - backlog.spareBytes());
    int large = all.largeBytes() + backlog.largeBytes();
    return (int)
        Math.max(
            100L * entries / bounds.historyEntries(),
            Math.max(100L * bytes / bounds.historyBytes(), 100L * large / bounds.largeBytes()));
  }

  /** The handler has twice its room during an ending. */
  private static boolean isEnding(History history) {
    return history.isExact() && (history.has(EntryKind.CANCEL) || history.has(EntryKind.UNWIND));
  }

  private static boolean isRequest(History history, String name) {
    return signals(name, SEARCHED)
        .anyMatch(it ->
            history.has(EntryKind.REPLY.entry(it)) || history.has(EntryKind.REJECTED.entry(it)));
  }

  private static Stream<String> signals(String name, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(it -> EntryNames.signal(name, it));
  }

  /** Returns the size of a signal with its id, its headers and its large value. */
  private static long bytesOf(History history, String signal) {
    return Stream.concat(Stream.of(signal), Requests.sentOf(history, signal).stream())
        .flatMap(it -> history.find(it).stream())
        .mapToLong(it -> (long) it.bytes() + it.largeBytes())
        .sum();
  }
}
