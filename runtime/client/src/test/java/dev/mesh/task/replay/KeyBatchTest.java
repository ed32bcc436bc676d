package dev.mesh.task.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The bounds of a batch in time and size. {@code OnlyStateTest} has what its tasks may do. */
class KeyBatchTest {
  private static final Kind<String, String> KIND =
      Kind.of("add", String.class, String.class).onlyState();
  private static final TaskMetadata KEYED = Task.of("add").key("k").metadata();

  private final AtomicLong millis = new AtomicLong();
  private final Host host = new Host();

  private final class Host implements RunHost {
    int level = Build.LEVEL_3;
    boolean hasThreads;

    @Override
    public int level() {
      return level;
    }

    @Override
    public Instant now() {
      return Instant.ofEpochMilli(millis.get());
    }

    @Override
    public void execute(Runnable work) {
      if (hasThreads) {
        new Thread(work).start();
      } else {
        work.run();
      }
    }

    @Override
    public void store(List<StepRequest> requests) {
      throw new AssertionError("a batch needs one report");
    }

    @Override
    public HistoryPage read(int from) {
      return HistoryPage.EMPTY;
    }

    @Override
    public String describe(Throwable failure) {
      return failure.toString();
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }

  private static StepClaims.Batched batched(String name) {
    TaskClaims.Claimed task =
        new TaskClaims.Claimed(
            "k~" + name, "add", Bytes.utf8(name), 1, 7, Optional.empty(), Optional.empty());
    return new StepClaims.Batched(task, name, Optional.empty());
  }

  /** Runs the head {@code a} with a batch, and returns the names of the report's requests. */
  private List<String> requestsOf(Handler<String, String> handler, String... batch) {
    RunInput head =
        new RunInput(
            "k~a",
            "add",
            Bytes.utf8("a"),
            1,
            7,
            Optional.empty(),
            KEYED,
            new HistoryPage(List.of(new HistoryEntry(EntryKind.KEY, 0, Bytes.EMPTY)), false),
            Integer.MAX_VALUE,
            Stream.of(batch).map(KeyBatchTest::batched).toList(),
            Attempt.UNKNOWN);
    RunOutput end = new HandlerRun(head, host).run(new KindHandler<>(KIND, handler));
    return end.requests().stream().map(StepRequest::entry).toList();
  }

  @Test
  void noTaskBeginsAfter50Millis() {
    assertEquals(
        List.of("note:batch", "note:batch:result:b"),
        requestsOf((name, steps) -> "at " + millis.addAndGet(25), "b", "c"));
  }

  @Test
  void aTaskThatHangsIsStoppedAndHoldsNoResultBack() throws InterruptedException {
    host.hasThreads = true;
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch stopped = new CountDownLatch(1);
    Handler<String, String> hangs =
        (name, steps) -> {
          if (name.equals("b")) {
            begun.countDown();
            try {
              new CountDownLatch(1).await();
            } finally {
              stopped.countDown();
            }
          }
          return name;
        };

    assertEquals(List.of("note:batch"), requestsOf(hangs, "b", "c"));
    // On a busy machine, the report may have left before the task began.
    assertTrue(begun.getCount() == 1 || stopped.await(30, TimeUnit.SECONDS));
  }

  @Test
  void theReportIsBounded() {
    assertEquals(
        List.of("note:batch", "note:batch:result:b"),
        requestsOf((name, steps) -> name.repeat(50_000), "b", "c"));
  }

  @Test
  void level2HasNoBatches() {
    host.level = Build.LEVEL_2;
    assertEquals(List.of(), requestsOf((name, steps) -> name));
  }
}
