package dev.mesh.cli.bench;

import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The workflow of {@code mesh bench loops}. Its payload is the number of its earlier steps. */
final class BenchLoop {
  static final Kind<Integer, Void> KIND = Kind.of("loop", Integer.class, Void.class);

  /**
   * Asks for so many turns, and gets their number so far. The first turn has waited for this
   * request, and each further one sleeps. A request for no turns ends the workflow.
   */
  static final Request<Integer, Integer> TURNS = Request.of("turns", Integer.class, Integer.class);

  static final int RESULT_BYTES = 200;

  /** The earlier steps run side by side, so that a long history is quickly made. */
  private static final int AT_ONCE = 32;

  private BenchLoop() {}

  static void handle(Workflows worker, int keptRuns) {
    worker.handle(KIND.keepAlive(keptRuns), BenchLoop::run);
  }

  private static Void run(Integer earlier, Steps steps) throws Exception {
    List<Pending<byte[]>> started = new ArrayList<>();
    for (int step = 1; step <= earlier; step++) {
      started.add(steps.start(Step.of("earlier-" + step, byte[].class, BenchLoop::result)));
      if (step % AT_ONCE == 0 || step == earlier) {
        steps.all(started);
        started.clear();
      }
    }
    for (int turns = 0; ; ) {
      Request.Taken<Integer, Integer> asked = steps.request(TURNS);
      for (int turn = 0; turn < asked.value(); turn++) {
        if (turn > 0) {
          steps.sleep(Duration.ofMillis(1));
        }
        steps.step("turn-" + ++turns, BenchLoop::result);
      }
      asked.reply(turns);
      if (asked.value() == 0) {
        return null;
      }
    }
  }

  private static byte[] result() {
    byte[] letters = new byte[RESULT_BYTES];
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (byte) ThreadLocalRandom.current().nextInt('a', 'z' + 1);
    }
    return letters;
  }
}
