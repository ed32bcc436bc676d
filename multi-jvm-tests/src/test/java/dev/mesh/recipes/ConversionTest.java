package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.workflow.WorkflowKit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConversionTest {
  private static final int ROWS = 60;

  private final WorkflowKit kit = WorkflowKit.replayingEveryStep();
  private final Calls calls = new Calls();
  private final List<Long> converted = new ArrayList<>();
  private final List<String> marked = new ArrayList<>();

  @BeforeEach
  void startTheBatch() {
    Conversion.register(kit.workflows(), new Table());
    kit.workflows().start(Conversion.ALL.task(0L).id("all"));
  }

  @Test
  void marksABadRowAndConvertsEachOtherOnce() {
    calls.refuse("convert 1");
    calls.failOnce("convert 55");
    kit.result("all");
    assertEquals(List.of("1 refused"), marked);
    assertEquals(
        LongStream.rangeClosed(2, ROWS).boxed().toList(), converted.stream().sorted().toList());
  }

  @Test
  void marksARowThatKeepsFailing() {
    calls.during(
        "convert 2",
        () -> {
          throw new IllegalStateException("locked");
        });
    kit.result("all");
    assertEquals(List.of("2 locked"), marked);
  }

  @Test
  void aCancelStopsTheRowsAndMarksNone() {
    calls.during("convert 3", () -> kit.cancel("all"));
    kit.runUntilIdle();
    kit.result("all:cleanup");
    assertEquals(List.of(1L, 2L, 3L), converted);
    assertEquals(List.of(), marked);
  }

  private final class Table implements Conversion.Table {
    @Override
    public long[] ascendingIdsAfter(long id, int limit) {
      return LongStream.rangeClosed(id + 1, ROWS).limit(limit).toArray();
    }

    @Override
    public void convert(long id) {
      calls.make("convert " + id);
      converted.add(id);
    }

    @Override
    public void markFailed(long id, String reason) {
      marked.add(id + " " + reason);
    }
  }
}
