package dev.mesh.protocols.tasks.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.simulation.TaskSimulation;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Checks that entries of feature level 1 have the verdicts and the rows that they have in the
 * release of that level. The row of an open or failed task may have more bytes at its end, which
 * the release ignores.
 *
 * <p>The usual build compares with a recording of the release. {@code -Dmesh.previous.jar=JAR}
 * compares with the release itself, and {@code -Dmesh.transcripts.rewrite=true} then records it
 * again.
 */
class Level1Test {
  private static final String JAR = "mesh.previous.jar";
  private static final Path RECORDING =
      Path.of("src/test/resources/dev/mesh/protocols/tasks/level-1.gz");
  private static final int RECORDED_SEEDS = 40;
  private static final int MAX_STRETCH = 20;

  /**
   * The entries between two checkpoints, and what the release makes of them.
   *
   * @param taskRowBytes the lengths of the rows of tasks, in the order of their keys
   * @param digest a checksum of all rows
   */
  private record Stretch(
      List<Bytes> entries, List<Bytes> verdicts, List<Integer> taskRowBytes, long digest) {
    void writeTo(BinaryWriter out) {
      out.list(entries, (it, to) -> to.bytes(it)).list(verdicts, (it, to) -> to.bytes(it));
      out.list(taskRowBytes, (it, to) -> to.i32(it)).i64(digest);
    }

    static Stretch readFrom(BinaryReader in) {
      return new Stretch(
          in.list(BinaryReader::bytes),
          in.list(BinaryReader::bytes),
          in.list(BinaryReader::i32),
          in.i64());
    }
  }

  @Test
  void appliesEntriesAsTheRecordedReleaseDid() throws IOException {
    List<List<Stretch>> logs;
    try (InputStream in = new GZIPInputStream(Files.newInputStream(RECORDING))) {
      logs =
          BinaryReader.readWhole(
              Bytes.wrap(in.readAllBytes()), all -> all.list(log -> log.list(Stretch::readFrom)));
    }

    assertFalse(logs.isEmpty());
    for (List<Stretch> log : logs) {
      MemoryRows disk = new MemoryRows();
      for (Stretch stretch : log) {
        String where = "log %d, stretch %d".formatted(logs.indexOf(log), log.indexOf(stretch));
        assertEquals(stretch.verdicts(), apply(disk, stretch.entries()), where);
        assertEquals(stretch.digest(), digest(disk, stretch.taskRowBytes()), where);
      }
    }
  }

  @Test
  @EnabledIfSystemProperty(named = JAR, matches = ".+")
  void appliesEntriesAsTheReleaseDoesAlsoOnItsDisk() throws Exception {
    try (ReleasedLedger release = new ReleasedLedger(Path.of(System.getProperty(JAR)))) {
      Seeds.run(
          100,
          seed -> {
            SeededRandom draws = new SeededRandom(seed);
            List<List<List<Bytes>>> logs = logsOf(draws);
            logs.forEach(log -> compare(release, log, draws));
            return logs.hashCode();
          });
      if (Boolean.getBoolean("mesh.transcripts.rewrite")) {
        rewriteRecording(release);
      }
    }
  }

  /** Runs a seed at level 1, and returns the log of each ledger in stretches. */
  private static List<List<List<Bytes>>> logsOf(SeededRandom draws) {

    List<List<List<Bytes>>> logs = new ArrayList<>();
    for (List<Bytes> log : TaskSimulation.entriesOfLevel1(draws)) {
      List<List<Bytes>> stretches = new ArrayList<>();
      for (int from = 0; from < log.size(); ) {
        int to = Math.min(log.size(), from + 1 + draws.below(MAX_STRETCH));
        stretches.add(log.subList(from, to));
        from = to;
      }
      logs.add(stretches);
    }
    return logs;
  }

  private static void compare(ReleasedLedger release, List<List<Bytes>> log, SeededRandom draws) {
    List<MemoryRows> disks = List.of(new MemoryRows(), new MemoryRows());
    for (List<Bytes> entries : log) {
      int swap = draws.below(2);
      MemoryRows ours = disks.get(swap);
      MemoryRows theirs = disks.get(1 - swap);
      assertEquals(release.apply(theirs, entries), apply(ours, entries), "the verdicts");
      assertEquals(theirs.rows.keySet(), ours.rows.keySet());
      theirs.rows.forEach((key, value) -> compare(key, value, ours.rows.get(key)));
    }
  }

  private static void compare(Key key, Bytes theirs, Bytes ours) {
    if (isTaskRow(key)) {
      int common = Math.min(theirs.length(), ours.length());
      assertEquals(theirs.slice(0, common), ours.slice(0, common), key::toString);
    } else {
      assertEquals(theirs, ours, key::toString);
    }
  }

  private static void rewriteRecording(ReleasedLedger release) throws IOException {
    List<List<Stretch>> logs =
        LongStream.rangeClosed(1, RECORDED_SEEDS)
            .mapToObj(seed -> logsOf(new SeededRandom(seed)))
            .flatMap(List::stream)
            .map(log -> recordOf(release, log))
            .toList();
    BinaryWriter all =
        new BinaryWriter(1 << 20).list(logs, (log, out) -> out.list(log, Stretch::writeTo));
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(RECORDING))) {
      out.write(all.done().toArray());
    }
  }

  private static List<Stretch> recordOf(ReleasedLedger release, List<List<Bytes>> log) {
    MemoryRows disk = new MemoryRows();
    List<Stretch> stretches = new ArrayList<>();
    for (List<Bytes> entries : log) {
      List<Bytes> verdicts = release.apply(disk, entries);
      List<Integer> lengths =
          disk.rows.keySet().stream()
              .filter(Level1Test::isTaskRow)
              .map(key -> disk.rows.get(key).length())
              .toList();
      stretches.add(new Stretch(entries, verdicts, lengths, digest(disk, lengths)));
    }
    return stretches;
  }

  /** Opens this build's state on a disk, applies entries, and writes a checkpoint. */
  private static List<Bytes> apply(MemoryRows disk, List<Bytes> entries) {
    LedgerState state = new LedgerState(disk);
    List<Bytes> verdicts = entries.stream().map(state::apply).toList();
    disk.store(state);
    return verdicts;
  }

  private static boolean isTaskRow(Key key) {
    return Stream.of(Table.HELD, Table.WAITING, Table.FAILED)
        .anyMatch(it -> it.key().array()[0] == key.array()[0]);
  }

  private static long digest(MemoryRows disk, List<Integer> taskRowBytes) {
    CRC32 sum = new CRC32();
    Deque<Integer> lengths = new ArrayDeque<>(taskRowBytes);
    disk.rows.forEach((key, value) -> {
      int length = isTaskRow(key) && !lengths.isEmpty() ? lengths.remove() : value.length();
      sum.update(key.array());
      sum.update(value.slice(0, Math.min(length, value.length())).buffer());
    });
    return sum.getValue();
  }
}
