package dev.mesh.multijvm.chaos;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.history.HistoryReader;
import dev.mesh.multijvm.history.HistoryRecorder;
import dev.mesh.multijvm.history.LinearizabilityChecker;
import dev.mesh.multijvm.history.Operation;
import dev.mesh.multijvm.history.Verdict;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the clients and the checker together, with a correct and a faulty memory. */
class MemoryLoadTest {
  private static final int WRITES = 400;
  private static final MemoryLoad.Shape SHAPE =
      new MemoryLoad.Shape(6, 2, Duration.ofMillis(1), 11);

  @TempDir private Path folder;

  @Test
  void aCorrectMemoryIsLinearizableEvenIfAnswersAreLost() {
    try (FakeMemory memory = new FakeMemory()) {
      memory.alterReplies(reply -> reply.number() % 20 == 0 ? reply.with(0, "") : reply);
      List<Operation> history = load(memory);
      assertTrue(history.stream().anyMatch(Operation::isUnknown));
      Verdict verdict = LinearizabilityChecker.forMemory().check(history);
      assertInstanceOf(Verdict.Linearizable.class, verdict, verdict::toString);
    }
  }

  @Test
  void detectsStaleReads() {
    try (FakeMemory memory = new FakeMemory()) {
      memory.returnStaleReads();
      Verdict verdict = LinearizabilityChecker.forMemory().check(load(memory));
      assertInstanceOf(Verdict.NotLinearizable.class, verdict, verdict::toString);
    }
  }

  private List<Operation> load(FakeMemory memory) {
    Path file = folder.resolve("history.jsonl");
    try (HistoryRecorder recorder = HistoryRecorder.in(file);
        MemoryHttp http = new MemoryHttp("ns", SOON);
        MemoryLoad load =
            MemoryLoad.start(http, recorder, List.of(memory.address(), memory.address()), SHAPE)) {
      await()
          .atMost(SOON)
          .failFast(load::check)
          .until(() -> load.written(0) > WRITES / 2 && load.written(1) > WRITES / 2);
      load.stop();
    }
    return HistoryReader.read(file);
  }
}
