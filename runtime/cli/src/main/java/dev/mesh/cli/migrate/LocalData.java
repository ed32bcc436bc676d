package dev.mesh.cli.migrate;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;

/**
 * The events and snapshots that the plugins {@code mesh.persistence.local} stored in one folder.
 * They belong to a single peer, so no backup has them. Their rows have the same form as today.
 */
record LocalData(OldFolder folder) implements Journal {
  private static final List<Keyspace> KEYSPACES = List.of(Keyspace.EVENTS, Keyspace.SNAPSHOTS);
  private static final byte EVENT = 'E';
  private static final byte HIGHEST = 'H';
  private static final byte SNAPSHOT = 'S';
  private static final byte SNAPSHOT_PART = 'P';
  private static final int BATCH_BYTES = 4 << 20;

  /** Counts the actors, events and snapshots of applications. */
  Summary count() {
    Summary summary = new Summary();
    scanOwn(
        Keyspace.EVENTS,
        (key, row) ->
            summary.add(key[0] == HIGHEST ? Summary.Count.ACTORS : Summary.Count.EVENTS, 1));
    scanOwn(
        Keyspace.SNAPSHOTS,
        (key, row) -> summary.add(Summary.Count.SNAPSHOTS, key[0] == SNAPSHOT ? 1 : 0));
    return summary;
  }

  /**
   * Copies the data into the folder of a stopped peer, or into a new folder. A second run completes
   * an interrupted copy.
   */
  void copyTo(Path target) {
    if (Store.isInUse(target)) {
      throw new CliException(
          ExitCode.FAILED, "a running peer uses %s; stop that peer first".formatted(target));
    }
    try (Store store = Store.open(target, Draft.settings())) {
      KEYSPACES.forEach(keyspace -> refuseOtherRows(keyspace, store));
      KEYSPACES.forEach(keyspace -> copy(keyspace, store));
    }
  }

  private void refuseOtherRows(Keyspace keyspace, Store target) {
    byte[] all = {};
    target.scan(
        keyspace,
        all,
        Rows.after(all),
        (key, record) -> {
          if (folder.get(keyspace, key).filter(it -> Arrays.equals(seal(it), record)).isEmpty()) {
            throw CliException.wrongUsage(
                "%s has local data of its own, for the persistent actor '%s'; give --local-to a folder on which the application has not run yet"
                    .formatted(target.folder(), Rows.nameIn(key)));
          }
          return true;
        });
  }

  private void copy(Keyspace keyspace, Store target) {
    Batch[] batch = {new Batch()};
    Draft.checkSpace(target);
    scanOwn(
        keyspace,
        (key, row) -> {
          if (batch[0].put(keyspace, key, seal(row)).bytes() > BATCH_BYTES) {
            target.writeNow(batch[0]);
            batch[0] = new Batch();
            Draft.checkSpace(target);
          }
        });
    target.writeNow(batch[0]);
  }

  private static byte[] seal(Bytes row) {
    return Records.seal(OldFolder.RECORD_VERSION, row.toArray());
  }

  /** Scans the rows of applications. The rows of task ledgers become tasks in the backup. */
  private void scanOwn(Keyspace keyspace, BiConsumer<byte[], Bytes> visitor) {
    folder.scan(
        keyspace,
        new byte[0],
        (key, row) -> {
          if (!Rows.nameIn(key).startsWith(OldLedger.ID_PREFIX)) {
            visitor.accept(key, row);
          }
        });
  }

  private Rows rows(Keyspace keyspace) {
    return (prefix, visitor) -> folder.scan(keyspace, prefix, visitor);
  }

  @Override
  public long lastEvent(String persistenceId) {
    return Journal.lastSeqNr(rows(Keyspace.EVENTS), Rows.ofActor(EVENT, persistenceId));
  }

  @Override
  public void replay(String persistenceId, ObjLongConsumer<Serialized> visitor) {
    folder.scan(
        Keyspace.EVENTS,
        Rows.ofActor(EVENT, persistenceId),
        (key, row) -> {
          BinaryReader in = new BinaryReader(row);
          in.i64(); // time
          in.text(); // the manifest of an event adapter
          in.text(); // writer
          visitor.accept(readValue(in), Rows.seqNrIn(key));
        });
  }

  @Override
  public long lastSnapshot(String persistenceId) {
    return Journal.lastSeqNr(rows(Keyspace.SNAPSHOTS), Rows.ofActor(SNAPSHOT, persistenceId));
  }

  @Override
  public Serialized snapshot(String persistenceId, long seqNr) {
    byte[] parts = Rows.ofActor(SNAPSHOT_PART, persistenceId, seqNr);
    return readValue(new BinaryReader(Journal.join(rows(Keyspace.SNAPSHOTS), parts)));
  }

  private static Serialized readValue(BinaryReader in) {
    in.i32(); // serializer
    return new Serialized(in.text(), in.bytes());
  }
}
