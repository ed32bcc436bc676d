package dev.mesh.cli.migrate;

import dev.mesh.protocols.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.function.ObjLongConsumer;

/**
 * The events and snapshots of persistent actors, as one pair of persistence plugins stored them.
 */
interface Journal {

  /** An event or a snapshot as its serializer wrote it. The manifest names the value's class. */
  record Serialized(String manifest, Bytes bytes) {}

  /** Returns the sequence number of an actor's last stored event; 0 if there is none. */
  long lastEvent(String persistenceId);

  /** Passes an actor's events to the visitor, in order, each with its sequence number. */
  void replay(String persistenceId, ObjLongConsumer<Serialized> visitor);

  /** Returns the sequence number of an actor's latest snapshot; 0 if there is none. */
  long lastSnapshot(String persistenceId);

  Serialized snapshot(String persistenceId, long seqNr);

  /** Returns the highest sequence number among the rows that begin with {@code prefix}, or 0. */
  static long lastSeqNr(Rows rows, byte[] prefix) {
    long[] last = {0};
    rows.scan(prefix, (key, value) -> last[0] = Rows.seqNrIn(key));
    return last[0];
  }

  /** Joins the values of the rows that begin with {@code prefix}. */
  static Bytes join(Rows rows, byte[] prefix) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    rows.scan(prefix, (key, part) -> all.writeBytes(part.toArray()));
    return Bytes.wrap(all.toByteArray());
  }
}
