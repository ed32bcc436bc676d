package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.Bytes;
import java.util.Optional;

/** The rows of a ledger's latest checkpoint, in the order of their keys. Thread-safe. */
public interface Rows {
  /** Receives the rows of a scan. */
  @FunctionalInterface
  interface Visitor {
    /** Returns whether the scan should continue. */
    boolean visit(Key key, Bytes value);
  }

  Optional<Bytes> get(Key key);

  /** Visits the rows in {@code [from, to)}, from the last to the first if {@code backwards}. */
  void scan(Key from, Key to, boolean backwards, Visitor visitor);
}
