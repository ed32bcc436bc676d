package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;

/**
 * An entry of a {@link History}.
 *
 * @param name see {@link EntryKind}
 * @param at the time of the entry, in wall clock milliseconds
 * @param peer the id of the peer that has run the step; empty if no peer has
 * @param tookMillis the length of the step's last try; 0 if its worker has not said it
 */
public record HistoryEntry(String name, long at, Bytes result, String peer, long tookMillis) {
  /** The value of a version that the code is about to drop. */
  public static final Bytes RETIRED = Bytes.utf8("retired");

  public HistoryEntry(String name, long at, Bytes result, String peer) {
    this(name, at, result, peer, 0);
  }

  public HistoryEntry(String name, long at, Bytes result) {
    this(name, at, result, "");
  }

  /** Creates an entry that has no subject. */
  public HistoryEntry(EntryKind kind, long at, Bytes result) {
    this(kind.entry(), at, result);
  }

  /** Returns the entry of the first signal with this name. */
  public static HistoryEntry signal(String name, long at, Bytes value) {
    return new HistoryEntry(signalName(name), at, value);
  }

  /** Returns the name of the entry of the first signal with this name. */
  public static String signalName(String signal) {
    return EntryNames.signal(signal, 1);
  }

  public EntryKind kind() {
    return EntryKind.of(name);
  }

  /** Returns whether this is the mark of a version that later runs need not meet. */
  public boolean isRetiredVersion() {
    return EntryKind.VERSION.matches(name) && result.equals(RETIRED);
  }

  public boolean isSignal() {
    return EntryKind.SIGNAL.matches(name);
  }

  /** Returns whether this is a signal, or the end of a timer or of another task. */
  boolean isEvent() {
    EntryKind kind = kind();
    return switch (kind) {
      case SIGNAL, AFTER, SHARED -> true;
      case ENDED -> !result.isEmpty();
      default -> kind.isTimer() || kind.isChild();
    };
  }

  /** Returns the number of bytes of the name and the result. */
  public int bytes() {
    return name.length() + result.length();
  }

  /**
   * Returns the size of the large value that the entry refers to; 0 if it refers to none. States
   * and notes never do.
   */
  public int largeBytes() {
    int length = LargeValue.lengthBehind(result);
    return length == 0 || !EntryKind.of(name).mayBeLarge() ? 0 : length;
  }

  /** Returns how much smaller the entry would be if it referred to a large value. */
  public int spareBytes() {
    int spare = result.length() - LargeValue.SHORTEST_REFERENCE;
    return spare > 0 && kind().has(EntryKind.Trait.VALUE) ? spare : 0;
  }

  /** Returns whether the value can leave the history, and is longer than any reference. */
  public boolean canOverflow() {
    return result.length() > LargeValue.LONGEST_REFERENCE && spareBytes() > 0;
  }

  /** Returns the entry as it is once its value has left the history. */
  public HistoryEntry asReference() {
    return withResult(LargeValue.of(result).reference());
  }

  public HistoryEntry withResult(Bytes other) {
    return new HistoryEntry(name, at, other, peer, tookMillis);
  }

  /** Returns an equal entry that keeps no larger array in the heap, such as a log entry. */
  HistoryEntry compact() {
    return withResult(result.compact());
  }

  /** Writes a duration behind the peer, in one text, so that other entries pay nothing for it. */
  public void writeTo(BinaryWriter out) {
    out.text(name).i64(at).bytes(result).text(tookMillis == 0 ? peer : peer + " " + tookMillis);
  }

  public static HistoryEntry readFrom(BinaryReader in) {
    String name = in.text();
    long at = in.i64();
    Bytes result = in.bytes();
    String peer = in.text();
    int space = peer.indexOf(' ');
    if (space < 0) {
      return new HistoryEntry(name, at, result, peer);
    }
    try {
      return new HistoryEntry(
          name, at, result, peer.substring(0, space), Long.parseLong(peer.substring(space + 1)));
    } catch (NumberFormatException e) {
      throw new BinaryReader.MalformedException(
          "'%s' is not a peer and a duration".formatted(peer));
    }
  }
}
