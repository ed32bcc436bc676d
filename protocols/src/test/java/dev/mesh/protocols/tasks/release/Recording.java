package dev.mesh.protocols.tasks.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Logs of ledgers, with the verdicts and the rows that one build has made of them.
 *
 * @param digests for each log, a checksum of all rows after each {@value #STRETCH} entries
 */
record Recording(List<LedgerLog> logs, List<List<Long>> digests) {
  private static final int STRETCH = 10;

  /** The ledger of some build. */
  interface Ledger {
    /**
     * Opens the state on a disk, applies entries, and writes a checkpoint. Returns the verdicts.
     */
    List<Bytes> apply(MemoryRows disk, LedgerBounds bounds, List<LedgerLog.Entry> entries);
  }

  /** Replays the recording in a file, in a JVM of its own. */
  public static void main(String[] arguments) throws IOException {
    read(Path.of(arguments[0])).replay();
  }

  /** Records what a build makes of some logs. It must give the verdicts that they have. */
  static Recording of(List<LedgerLog> logs, Ledger build) {
    return new Recording(logs, logs.stream().map(log -> digestsOf(log, build)).toList());
  }

  /** Checks that this build gives the recorded verdicts, and stores the recorded rows. */
  void replay() {
    assertFalse(logs.isEmpty(), "the recording is empty");
    for (int i = 0; i < logs.size(); i++) {
      assertIterableEquals(
          digests.get(i), digestsOf(logs.get(i), Recording::applyHere), "the rows of log " + i);
    }
  }

  static List<Bytes> applyHere(
      MemoryRows disk, LedgerBounds bounds, List<LedgerLog.Entry> entries) {
    LedgerState state = new LedgerState(disk, bounds);
    List<Bytes> verdicts =
        entries.stream().map(it -> state.apply(it.bytes(), it.level(), it.discarded())).toList();
    disk.store(state);
    return verdicts;
  }

  private static List<Long> digestsOf(LedgerLog log, Ledger build) {
    MemoryRows disk = log.newDisk();
    List<Long> digests = new ArrayList<>();
    for (int from = 0; from < log.entries().size(); from += STRETCH) {
      List<LedgerLog.Entry> entries =
          log.entries().subList(from, Math.min(log.entries().size(), from + STRETCH));
      assertEquals(
          entries.stream().map(LedgerLog.Entry::verdicts).toList(),
          build.apply(disk, log.bounds(), entries),
          "the verdicts from entry " + from);
      CRC32 sum = new CRC32();
      disk.rows.forEach((key, value) -> {
        sum.update(key.array());
        sum.update(value.buffer());
      });
      digests.add(sum.getValue());
    }
    return digests;
  }

  // ---- the file

  void write(Path file) throws IOException {
    BinaryWriter out = new BinaryWriter(1 << 20).list(logs, Recording::write);
    out.list(digests, (all, to) -> to.list(all, (it, same) -> same.i64(it)));
    try (OutputStream zipped = new GZIPOutputStream(Files.newOutputStream(file))) {
      zipped.write(out.done().toArray());
    }
  }

  static Recording read(Path file) throws IOException {
    try (InputStream zipped = new GZIPInputStream(Files.newInputStream(file))) {
      return BinaryReader.readWhole(
          Bytes.wrap(zipped.readAllBytes()),
          in ->
              new Recording(
                  in.list(Recording::readLog), in.list(it -> it.list(BinaryReader::i64))));
    }
  }

  /** Returns the bounds in the order of their constructor. */
  static List<Integer> numbersOf(LedgerBounds it) {
    return List.of(
        it.historyEntries(),
        it.historyBytes(),
        it.previews(),
        it.previewBytes(),
        it.pageBytes(),
        it.entryBytes(),
        it.lot(),
        it.copiedBytes(),
        it.shown(),
        it.lines(),
        it.pausedKinds(),
        it.pageWeight(),
        it.droppedIds(),
        it.keyQueue(),
        it.largeBytes(),
        it.streamBytes());
  }

  private static void write(LedgerLog log, BinaryWriter out) {
    numbersOf(log.bounds()).forEach(out::i32);
    out.list(
        log.firstRows().entrySet(),
        (row, to) -> to.bytes(Bytes.wrap(row.getKey().array())).bytes(row.getValue()));
    out.list(
        log.entries(),
        (it, to) -> to.bytes(it.bytes()).u8(it.level()).texts(it.discarded()).bytes(it.verdicts()));
  }

  private static LedgerLog readLog(BinaryReader in) {
    LedgerBounds bounds =
        new LedgerBounds(
            in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32(),
            in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32(), in.i32());
    Map<Key, Bytes> rows = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      rows.put(Key.wrap(in.bytes().toArray()), in.bytes());
    }
    return new LedgerLog(
        bounds,
        rows,
        in.list(it -> new LedgerLog.Entry(it.bytes(), it.u8(), it.texts(), it.bytes())));
  }
}
