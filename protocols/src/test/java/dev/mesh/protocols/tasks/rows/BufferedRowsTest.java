package dev.mesh.protocols.tasks.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BufferedRowsTest {
  private final MemoryRows disk = new MemoryRows();
  private final BufferedRows rows = new BufferedRows(disk);

  private static Key key(int number) {
    return Table.DATA.key().plus(number);
  }

  @Test
  void readsLikeASortedMapWhereverTheRowsAre() {
    Seeds.run(20, seed -> compareWithModel(new SeededRandom(seed)));
  }

  private static long compareWithModel(SeededRandom draws) {
    MemoryRows disk = new MemoryRows();
    MemoryRows model = new MemoryRows();
    BufferedRows rows = new BufferedRows(disk);
    List<Runnable> unwritten = new ArrayList<>();
    for (int step = 0; step < 1_000; step++) {
      Key key = key(draws.below(30));
      Bytes value = Bytes.utf8("v" + step);
      int what = draws.below(20);
      if (what == 0) {
        rows.checkpoint((it, changed) -> unwritten.add(() -> disk.write(it, changed)));
      } else if (what == 1) {
        unwritten.forEach(Runnable::run);
        unwritten.clear();
        rows.written();
      } else if (what < 10) {
        rows.delete(key);
        model.rows.remove(key);
      } else if (model.rows.put(key, value) == null) {
        rows.add(key, value);
      } else {
        rows.put(key, value);
      }
      assertEquals(model.get(key), rows.get(key));
      Key other = key(draws.below(100));
      assertEquals(model.get(other), rows.get(other));
      boolean backwards = draws.chance(50);
      int limit = 1 + draws.below(20);
      List<Row> expected = new ArrayList<>();
      List<Row> found = new ArrayList<>();
      model.scan(
          key,
          key(31),
          backwards,
          (k, v) -> expected.add(new Row(k, v)) && expected.size() < limit);
      rows.scan(
          key, key(31), backwards, (k, v) -> found.add(new Row(k, v)) && found.size() < limit);
      assertEquals(expected, found);
    }
    return model.rows.hashCode();
  }

  @Test
  void writesNothingForARowThatCameAndWent() {
    rows.add(key(1), Bytes.EMPTY);
    rows.delete(key(1));

    assertEquals(0, rows.pendingRows());
  }

  @Test
  void theEndOfAPrefixCarriesOver() {
    assertTrue(key(255).endingIn("z").compareTo(key(255).end()) < 0);
    assertTrue(key(255).end().compareTo(key(256)) <= 0);
  }
}
