package dev.mesh.task.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The edges of cached histories and kept runs. The workflow simulation draws the rest. */
class TurnTest {
  private static final Kind<Void, String> KIND = Kind.of("loop", Void.class, String.class);
  private static final HistoryEntry FIRST = new HistoryEntry("signal:go", 0, Bytes.utf8("1"));
  private static final HistoryEntry SECOND = new HistoryEntry("signal:go:2", 0, Bytes.utf8("2"));

  private final RunCache cache = new RunCache(0, 1 << 20, 10_000);
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final List<Integer> reads = new CopyOnWriteArrayList<>();
  private int level = Build.LEVEL_3;

  private final Handler<Void, String> loop =
      (none, steps) -> {
        events.add("begins " + steps.id());
        try {
          steps.signal("go");
          steps.signal("go");
          return "token " + steps.token();
        } finally {
          events.add("leaves " + steps.id());
        }
      };

  private final TaskHandler kept = new KindHandler<>(KIND.keepAlive(1), loop);

  private final class Host implements RunHost {
    @Override
    public void store(List<StepRequest> requests) {}

    @Override
    public HistoryPage read(int from) {
      reads.add(from);
      return new HistoryPage(List.of(FIRST, SECOND).subList(from, 2), false);
    }

    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public String describe(Throwable failure) {
      return failure.toString();
    }

    @Override
    public void warn(String message) {
      warnings.add(message);
    }

    @Override
    public int level() {
      return level;
    }

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }

  @AfterEach
  void close() {
    cache.close();
  }

  private Turn turn(String id, int token, HistoryEntry... entries) {
    HistoryPage page = new HistoryPage(List.of(entries), false);
    RunInput task =
        new RunInput(
            id,
            "loop",
            Bytes.EMPTY,
            token,
            token,
            Optional.empty(),
            TaskMetadata.NONE,
            page,
            1000,
            List.of(),
            Attempt.UNKNOWN);
    return new Turn(task, new Host(), cache);
  }

  private static HistoryEntry part(int token, int size) {
    return new CachedPart(token, size, List.of()).toEntry();
  }

  private static boolean hasNote(RunOutput wait) {
    return wait.requests().stream().anyMatch(it -> it.entry().equals("note:cached"));
  }

  private void expect(String... wanted) throws InterruptedException {
    List<String> got = new ArrayList<>();
    while (got.size() < wanted.length) {
      got.add(events.take());
    }
    events.drainTo(got);
    assertEquals(List.of(wanted), got);
  }

  @Test
  void aKeptRunGoesOnInItsWaitWithTheNewToken() throws Exception {
    assertTrue(hasNote(turn("t", 1).run(kept)));
    assertEquals(Outcome.SUSPENDED, turn("t", 2, part(1, 0), FIRST).run(kept).outcome());
    expect("begins t");

    RunOutput end = turn("t", 3, part(2, 1), SECOND).run(kept);
    assertEquals("\"token 3\"", end.output().asUtf8());
    expect("leaves t");
    assertEquals(List.of(), reads);
  }

  @Test
  void aRunWithoutTheOptionIsReplayedFromTheCache() throws Exception {
    TaskHandler replayed = new KindHandler<>(KIND, loop);
    assertTrue(hasNote(turn("t", 1, FIRST).run(replayed)));
    assertEquals(Outcome.SUCCESS, turn("t", 2, part(1, 1), SECOND).run(replayed).outcome());
    expect("begins t", "leaves t", "begins t", "leaves t");
    assertEquals(List.of(), reads);
  }

  @Test
  void anAwardForAnotherCopyMakesTheWorkerReadAllAfterTheOldRunHasLeft() throws Exception {
    turn("t", 1, FIRST).run(kept);
    assertEquals(Outcome.SUCCESS, turn("t", 3, part(2, 1), SECOND).run(kept).outcome());
    expect("begins t", "leaves t", "begins t", "leaves t");
    assertEquals(List.of(0), reads);
  }

  @Test
  void theOldestRunBeyondTheBoundIsEvictedAndKeepsItsHistory() throws Exception {
    turn("a", 1, FIRST).run(kept);
    turn("b", 2, FIRST).run(kept);
    expect("begins a", "begins b", "leaves a");
    assertEquals(Outcome.SUCCESS, turn("a", 3, part(1, 1), SECOND).run(kept).outcome());
    assertEquals(List.of(), reads);
  }

  @Test
  void aRunThatIsTooLargeForTheHeapIsEvicted() throws Exception {
    turn("t", 1, new HistoryEntry("signal:other", 0, Bytes.wrap(new byte[10_000]))).run(kept);
    expect("begins t", "leaves t");
  }

  @Test
  void aLargeValueCountsWithItsOwnSize() throws Exception {
    Bytes reference = LargeValue.of(Bytes.wrap(new byte[300_000])).reference();
    turn("t", 1, new HistoryEntry("signal:other", 0, reference)).run(kept);
    expect("begins t", "leaves t");
  }

  @Test
  void anotherHandlerDoesNotResumeTheRunOfItsPredecessor() throws Exception {
    turn("t", 1, FIRST).run(kept);
    turn("t", 2, part(1, 1), SECOND).run(new KindHandler<>(KIND.keepAlive(1), loop));
    expect("begins t", "leaves t", "begins t", "leaves t");
  }

  @Test
  void aCleanupBeginsAfterTheRunOfItsTaskHasLeft() throws Exception {
    turn("t", 1).run(kept);
    turn("t:cleanup", 1, new HistoryEntry("cancel:", 0, Bytes.utf8("t"))).run(kept);
    expect("begins t", "leaves t", "begins t", "leaves t");
  }

  @Test
  void theStopOfATurnThatHasEndedSparesItsRun() throws Exception {
    Turn first = turn("t", 1, FIRST);
    first.run(kept);
    first.stop();
    assertEquals(Outcome.SUCCESS, turn("t", 2, part(1, 1), SECOND).run(kept).outcome());
    expect("begins t", "leaves t");
  }

  @Test
  void aTurnThatIsStoppedBeforeItBeginsEndsTheKeptRun() throws Exception {
    turn("t", 1, FIRST).run(kept);
    Turn next = turn("t", 2, part(1, 1), SECOND);
    next.stop();
    assertEquals(Outcome.STEP, next.run(kept).outcome());
    expect("begins t", "leaves t");
  }

  @Test
  void aClosedCacheEvictsItsRuns() throws Exception {
    turn("t", 1).run(kept);
    cache.close();
    expect("begins t", "leaves t");
  }

  @Test
  void aMeshWithPeersOf04HearsOfNoCache() throws Exception {
    level = Build.LEVEL_2;
    assertFalse(hasNote(turn("t", 1, FIRST).run(kept)));
    expect("begins t", "leaves t");
  }

  @Test
  void aRunThatEmitsOutsideStepsIsNotKept() throws Exception {
    Handler<Void, String> emitting =
        (none, steps) -> {
          steps.emit("hello");
          return loop.run(null, steps);
        };
    turn("t", 1).run(new KindHandler<>(KIND.keepAlive(1), emitting));
    expect("begins t", "leaves t");
    assertTrue(warnings.toString().contains("emit inside a step"), warnings::toString);
  }

  @Test
  void refusesANegativeBound() {
    assertThrows(InvalidTaskException.class, () -> KIND.keepAlive(-1));
  }

  @Test
  void forwardsEveryCallOfAHost() throws Exception {
    for (Method it : RunHost.class.getMethods()) {
      Method own = HostedRun.class.getMethod(it.getName(), it.getParameterTypes());
      assertFalse(own.getDeclaringClass().isInterface(), it::toString);
    }
  }
}
