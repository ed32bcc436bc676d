package dev.mesh.cli.bench;

import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;

/**
 * One run of the workflow of {@code mesh bench tasks --exact}. It runs steps with undos, and then
 * waits for a confirmation or a cancel. Meanwhile a listener runs one more such step for each
 * request. {@link HttpScripts.Sagas} is its client.
 */
final class BenchSaga {
  /** Leaves room in the history for the undos. */
  static final int MAX_STEPS = 1_000;

  static final Kind<byte[], byte[]> KIND = Kind.of("saga", byte[].class, byte[].class).exact();

  /** The reply is the number of the steps so far. */
  static final Request<Void, Integer> ADD = Request.of("add", Void.class, Integer.class);

  static final Signal<Void> CONFIRM = Signal.of("confirm", Void.class);

  private final Steps steps;
  private int done;
  private int undone;

  private BenchSaga(Steps steps) {
    this.steps = steps;
  }

  static void handleAt(Workflows worker, int stepCount) {
    worker.handle(KIND, (payload, steps) -> new BenchSaga(steps).run(payload, stepCount));
  }

  private byte[] run(byte[] payload, int stepCount) throws Exception {
    while (done < stepCount) {
      book();
    }
    steps.listen(ADD, asked -> asked.reply(book()));
    steps.signal(CONFIRM);
    return payload;
  }

  private int book() throws Exception {
    steps.withId(done).step(Step.of("book", () -> {}).undo(was -> release()));
    return ++done;
  }

  /** Publishes the number of the undone steps, for the client's check. */
  private void release() throws Exception {
    steps.step("release", () -> {});
    steps.publish(++undone);
  }
}
