package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;

/**
 * The values of the entries {@code start:X}: texts whose parts are separated by spaces. Reading
 * never fails, because the previews of a history have only the beginning of these values.
 */
public final class Started {
  private Started() {}

  /**
   * A timer, as {@code DUE NOTE}.
   *
   * @param due its end, by the ledger's steady clock
   * @param note the error that a step is retried for; may be empty
   */
  public record Timer(long due, String note) {
    public static boolean isStoredIn(HistoryEntry step) {
      return EntryKind.START.kindOfSubject(step.name()).isTimer();
    }

    /** Reads a timer. A preview that lacks a part of its time gives a timer that never ends. */
    public static Timer of(HistoryEntry start) {
      String[] parts = start.result().asUtf8().split(" ", 2);
      return parts.length < 2
          ? new Timer(Long.MAX_VALUE, "")
          : new Timer(Long.parseLong(parts[0]), parts[1]);
    }

    /** Returns the length of the value without its note. */
    static int timeBytes(HistoryEntry start) {
      return start.result().asUtf8().indexOf(' ') + 1;
    }

    public Bytes toBytes() {
      return Bytes.utf8(due + " " + note);
    }
  }

  /**
   * A child, as {@code ID CHECK attached} or {@code ID CHECK detached}.
   *
   * @param check lets a later run recognize the child: its kind, and perhaps {@code /} and a hash
   * @param isDetached whether no cancel of the parent reaches the child. Only the parent's code
   *     tells a child inside {@code uncancellable} from one that goes on by itself
   */
  public record Child(String id, String check, boolean isDetached) {
    public static boolean isStoredIn(HistoryEntry step) {
      return EntryKind.START.kindOfSubject(step.name()).isChild();
    }

    public static Child of(HistoryEntry start) {
      return of(start.result());
    }

    public static Child of(Bytes value) {
      String[] parts = value.asUtf8().split(" ", 3);
      return new Child(
          parts[0],
          parts.length > 1 ? parts[1] : "",
          parts.length > 2 && parts[2].equals("detached"));
    }

    public Bytes toBytes() {
      return Bytes.utf8(id + " " + check + (isDetached ? " detached" : " attached"));
    }
  }

  /** Returns the X of an entry {@code start:X}. */
  public static String nameOf(HistoryEntry start) {
    return EntryKind.START.subjectOf(start.name());
  }
}
