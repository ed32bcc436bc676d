package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Pairs the queued signals of a history with their ids. The entry with the id stands right in front
 * of its signal.
 */
public final class Requests {
  private Requests() {}

  /** Returns the entry that remembers the id of a signal. */
  public static HistoryEntry sent(HistoryEntry signal, String id) {
    return new HistoryEntry(
        EntryNames.sent(EntryNames.signalOf(signal.name()), id), signal.at(), checksum(signal));
  }

  private static Bytes checksum(HistoryEntry signal) {
    CRC32C sum = new CRC32C();
    sum.update(signal.result().buffer());
    return Bytes.utf8("" + sum.getValue());
  }

  /**
   * Returns whether the entry at a position has the id of the next one. An id outlives its signal,
   * so being neighbours is not enough.
   */
  public static boolean isPairAt(History history, int position) {
    List<HistoryEntry> all = history.entries();
    if (position < 0 || position + 1 >= all.size() || !all.get(position + 1).isSignal()) {
      return false;
    }
    HistoryEntry sent = all.get(position);
    HistoryEntry signal = all.get(position + 1);
    return sent.name().startsWith(EntryNames.sent(EntryNames.signalOf(signal.name()), ""))
        && sent.at() == signal.at()
        && sent.result().equals(checksum(signal));
  }

  /** Returns the name of the entry with the id of a signal; empty if the signal has no id. */
  public static Optional<String> sentOf(History history, String signal) {
    int position = history.positionOf(signal) - 1;
    return isPairAt(history, position)
        ? Optional.of(history.entries().get(position).name())
        : Optional.empty();
  }

  /**
   * Returns whether the handler can still reply to the signal whose id is the entry {@code sent}.
   */
  public static boolean isUnanswered(History history, String sent) {
    int position = history.positionOf(sent);
    return isPairAt(history, position)
        && !history.has(EntryKind.REPLY.entry(history.entries().get(position + 1).name()));
  }
}
