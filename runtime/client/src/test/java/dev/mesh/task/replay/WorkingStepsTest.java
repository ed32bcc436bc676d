package dev.mesh.task.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.StepStopped;
import dev.mesh.task.transfer.ChunkSources;
import dev.mesh.workflow.Signal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** The cancel and the heartbeats of a step that works on a real thread. */
class WorkingStepsTest extends ThreadedRunFixture {
  /** Lets a listener cancel a step while the handler waits for that step. */
  private String cancelWhileWorking(Step<String> step, Runnable afterCancel) throws Exception {
    Future<RunOutput> end =
        start((it, steps) -> {
          Pending<String> work = steps.start(step);
          steps.listen(
              Signal.of("stop", Void.class),
              none -> {
                work.cancel();
                afterCancel.run();
              });
          try {
            return work.get();
          } catch (StepStopped e) {
            return "stopped";
          }
        });
    begun.acquire();
    history.add(HistoryEntry.signal("stop", 0, Bytes.EMPTY));
    return end.get().output().asUtf8();
  }

  @Test
  void aCancelInterruptsTheTryAndAllowsNoOther() throws Exception {
    assertEquals("\"stopped\"", cancelWhileWorking(slow("scan"), () -> {}));
    assertEquals(0, retried.availablePermits());
  }

  @Test
  void aCancelledStepThatReturnsHasItsResult() throws Exception {
    Step<String> scan =
        Step.of(
            "scan",
            String.class,
            () -> {
              try {
                return slow("scan").work().call();
              } catch (InterruptedException e) {
                return "half";
              }
            });

    assertEquals("\"half\"", cancelWhileWorking(scan, () -> {}));
  }

  @Test
  void aCancelSparesAStepThatStartsAtMostOnce() throws Exception {
    Step<String> pay =
        Step.of(
            "pay",
            String.class,
            () -> {
              begun.release();
              answers.acquireUninterruptibly();
              return Thread.interrupted() ? "interrupted" : "paid";
            });

    assertEquals("\"paid\"", cancelWhileWorking(pay.atMostOnce(), answers::release));
  }

  @Test
  void aSilentTryTimesOutAndIsRetried() throws Exception {
    RunOutput end =
        start((it, steps) -> steps.step(slow("scan").heartbeatTimeout(Duration.ofMillis(1)))).get();

    assertTrue(entriesOf(end.requests()).contains("start:retry:scan:1"), end.toString());
    assertTrue(end.toString().contains("has given no heartbeat for 1 ms"), end.toString());
  }

  @Test
  void aHeartbeatAChunkAndACheckpointEachShowProgress() throws Exception {
    RunOutput end =
        start((it, steps) ->
                steps.step(
                    Step.resumable(
                        "scan",
                        String.class,
                        saved ->
                            List.of(
                                    beats(() -> {}),
                                    beats(steps::heartbeat),
                                    beats(() -> steps.emit("a")),
                                    beats(() -> saved.save(1)))
                                .toString())))
            .get();

    assertEquals("\"[false, true, true, true]\"", end.output().asUtf8());
  }

  private boolean beats(Step.Effect work) throws Exception {
    ChunkSources.Source source = run.parts.steps.sources.ofThisStep();
    long beforeNanos = source.lastBeatNanos();
    while (System.nanoTime() == beforeNanos) {
      Thread.onSpinWait();
    }
    work.run();
    return source.lastBeatNanos() != beforeNanos;
  }
}
