package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * Whose disk space something takes: that of a kind's open tasks, or that of its ended ones.
 *
 * @param kind begins with a colon for a value on its way to another task, which counts for no kind
 */
public record Account(String kind, boolean isOpen) {
  /** Holds a result until all successors have it. */
  public static final Account NEWS = new Account(":news", false);

  /** Returns the account of the letters that a ledger has not confirmed. */
  public static Account toLedger(int number) {
    return new Account(":to" + number, false);
  }

  /** Returns the account of the letters that a ledger may still send. */
  public static Account fromLedger(int number) {
    return new Account(":from" + number, false);
  }

  public boolean isOfKind() {
    return !kind.startsWith(":");
  }

  BinaryWriter writeTo(BinaryWriter out) {
    return out.text(kind).flag(isOpen);
  }

  static Account readFrom(BinaryReader in) {
    return new Account(in.text(), in.flag());
  }
}
