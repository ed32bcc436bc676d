package dev.mesh.testkit.workflow;

import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Does the work of a run's steps, and writes what the run does and sees into the story. */
final class Witness implements Interpreter.World {
  /** A checkpoint has the number of its try, plus so much for each chunk before it. */
  private static final int PER_CHUNK = 1_000;

  private final Play play;
  private final Run run;
  private final TaskContext steps;

  Witness(Play play, Run run, TaskContext steps) {
    this.steps = steps;
    this.play = play;
    this.run = run;
  }

  @Override
  public int work(Op step, Consumer<String> stream) {
    return finish(begin(step), 0, stream);
  }

  @Override
  public int resume(Op step, Consumer<String> stream, Checkpoint checkpoint)
      throws InterruptedException {
    Work work = begin(step);
    List<Work> tries = play.story.worksOf(run.part, step);
    int loaded = checkpoint.load(Integer.class).orElse(0);
    int emitted = loaded / PER_CHUNK;
    work.resumesFrom = loaded % PER_CHUNK;
    if (emitted > 0) {
      work.resume(tries.get(work.resumesFrom - 1), emitted);
    }
    int number = tries.size();
    try {
      checkpoint.save(emitted * PER_CHUNK + number);
      work.hasSaved = true;
      if (new Promises(play.plan).hasExactStreams() && emitted < work.chunks.size()) {
        stream.accept(work.chunks.get(emitted++));
        play.disturber.point(true);
        checkpoint.save(emitted * PER_CHUNK + number);
      }
    } catch (CancellationException stopped) {
      work.end = Optional.of(play.now()); // the step has had its effect all the same
      return work.code;
    }
    return finish(work, emitted, stream);
  }

  private Work begin(Op step) {
    int number = play.story.worksOf(run.part, step).size() + 1;
    Work work = new Work(run, step, play.now(), number <= step.fails() ? number : 0);
    play.story.works.add(work);
    if (new Promises(play.plan).asksForKeys()) {
      work.key = steps.idempotencyKey();
      work.tryNumber = steps.tryNumber();
    }
    play.interception.ifPresent(it -> it.sawWork(run.task));
    run.events.add(work);
    if (!run.isStopped()) {
      play.audience.list(run);
    }
    IntStream.range(0, step.emits())
        .forEach(it -> work.chunks.add(step.id() + "#" + number + "." + it));
    return work;
  }

  private int finish(Work work, int emitted, Consumer<String> stream) {
    play.disturber.point(true);
    try {
      for (String chunk : work.chunks.subList(emitted, work.chunks.size())) {
        stream.accept(chunk);
        play.disturber.point(true);
      }
    } catch (CancellationException stopped) {
      // The step has had its effect all the same.
    }
    work.end = Optional.of(play.now());
    return work.code;
  }

  /**
   * Lets each exact run start a parallel loop with another of its items, unless the kit checks
   * replays and would rightly report that.
   */
  @Override
  public List<Op> orderOf(List<Op> elements) {
    List<Op> order = new ArrayList<>(elements);
    if (run.isExact
        && !play.plan.replaysEveryStep()
        && elements.stream().map(Op::callName).distinct().count() == 1) {
      Collections.rotate(order, play.story.runs.size());
      run.hasOtherOrder |= !order.equals(elements);
    }
    return order;
  }

  @Override
  public void enters(Op op, boolean isShielded) {
    run.events.add(new Story.Entered(op, isShielded, play.now()));
  }

  @Override
  public void started(Op op) {
    run.events.add(new Story.Started(op, play.now()));
  }

  @Override
  public void saw(String call, Op op, List<Op> awaited, String outcome) {
    run.events.add(new Story.Saw(call, op, awaited, outcome, play.now()));
    play.disturber.point(true);
  }
}
