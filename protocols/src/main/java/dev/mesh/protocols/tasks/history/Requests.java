package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Headers;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Pairs the queued signals of a history with their ids. The entry with the id stands right in front
 * of its signal. It has a checksum, a {@link Role}, and perhaps a line with the headers as JSON.
 */
public final class Requests {
  /** What becomes of a signal that its task does not take. It follows the checksum. */
  public enum Role {
    /** The signal ends with its task. */
    PLAIN(""),
    /** The signal starts the next task, see {@link StartingSignals}. */
    STARTS(" starts"),
    /** The same, but the task has begun with this signal. */
    FIRST(" first");

    private final String suffix;

    Role(String suffix) {
      this.suffix = suffix;
    }
  }

  private Requests() {}

  /** Returns the entry that remembers the id of a signal. */
  public static HistoryEntry sent(HistoryEntry signal, String id, Role role, Headers headers) {
    return new HistoryEntry(
        EntryNames.sent(EntryNames.signalOf(signal.name()), id),
        signal.at(),
        valueOf(checksumOf(signal), role, headers));
  }

  private static Bytes valueOf(int checksum, Role role, Headers headers) {
    return Bytes.utf8(
        Integer.toUnsignedString(checksum)
            + role.suffix
            + (headers.isEmpty() ? "" : "\n" + JsonTexts.write(headers.all())));
  }

  /** Returns the sender's headers in the entry with an id. */
  public static Headers headersIn(HistoryEntry sent) {
    Bytes text = sent.result();
    int end = endOfRole(text);
    return end == text.length()
        ? Headers.NONE
        : new Headers(JsonTexts.read(text.slice(end, text.length() - end)));
  }

  /** Returns the entry with an id as it outlives its signal. */
  static HistoryEntry withoutHeaders(HistoryEntry sent) {
    int end = endOfRole(sent.result());
    return end == sent.result().length()
        ? sent
        : sent.withResult(sent.result().slice(0, end).compact());
  }

  private static int endOfRole(Bytes text) {
    int end = 0;
    while (end < text.length() && text.at(end) != '\n') {
      end++;
    }
    return end;
  }

  public static int checksumOf(HistoryEntry signal) {
    CRC32C sum = new CRC32C();
    sum.update(signal.result().buffer());
    return (int) sum.getValue();
  }

  /** Returns the checksum in the entry with an id. */
  public static int checksumIn(HistoryEntry sent) {
    int checksum = 0;
    Bytes text = sent.result();
    for (int i = 0; i < text.length() && text.at(i) > ' '; i++) {
      checksum = 10 * checksum + text.at(i) - '0';
    }
    return checksum;
  }

  static boolean hasRole(HistoryEntry entry, Role role) {
    return EntryKind.SENT.matches(entry.name())
        && withoutHeaders(entry).result().equals(valueOf(checksumIn(entry), role, Headers.NONE));
  }

  static HistoryEntry withRole(HistoryEntry sent, Role role) {
    return sent.withResult(valueOf(checksumIn(sent), role, headersIn(sent)));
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
        && checksumIn(sent) == checksumOf(signal);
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
        && Stream.of(EntryKind.REPLY, EntryKind.REJECTED, EntryKind.ASIDE)
            .noneMatch(it -> history.has(it.entry(history.entries().get(position + 1).name())));
  }
}
