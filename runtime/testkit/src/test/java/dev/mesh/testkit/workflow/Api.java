package dev.mesh.testkit.workflow;

import dev.mesh.json.MeshJson;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.testkit.workflow.Op.Flag;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import dev.mesh.workflow.TypedTask;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * The calls that the {@link Interpreter} makes differently with and without a typed kind, or an id.
 */
sealed interface Api {
  Duration TIME_OUT = Duration.ofHours(1);

  TaskContext steps();

  /** Returns the calls with the id of a statement, if it has one. */
  default Optional<StepsWithId> withIdOf(Op op) {
    Steps steps = (Steps) steps();
    return op.callId()
        .map(id ->
            id.matches("-?\\d+")
                ? steps.withId(Long.parseLong(id))
                : id.matches("[\\da-f-]{36}")
                    ? steps.withId(UUID.fromString(id))
                    : steps.withId(id));
  }

  default Pending<?> startStep(Op op, Step<?> step) {
    return withIdOf(op).<Pending<?>>map(it -> it.start(step)).orElseGet(() -> steps().start(step));
  }

  default Pending<?> startVote(Op op, Vote vote) {
    return withIdOf(op)
        .map(it -> it.startVote(op.callName(), vote))
        .orElseGet(() -> steps().startVote(op.callName(), vote));
  }

  default Pending<?> timer(Op op, Duration time) {
    return withIdOf(op)
        .map(it -> it.timer(op.callName(), time))
        .orElseGet(() -> steps().timer(op.callName(), time));
  }

  default String childId(Op child) {
    return withIdOf(child)
        .map(it -> it.childId(child.callName()))
        .orElseGet(() -> steps().childId(child.callName()));
  }

  Pending<String> startChild(Op child);

  String runChild(Op child) throws Exception;

  Pending<?> nextSignal(String name, boolean isRequest);

  Optional<String> signal(String name, Duration timeout) throws Exception;

  /** Replies to a request, which the handler has got as {@code taken}. */
  void reply(Pending<?> request, Object taken, String answer);

  /**
   * The kind of the first task and of named children is one. Each child without a name has a kind
   * of its own, by which a later run knows it.
   */
  static String kindOf(Op child) {
    return child.op() == Verb.RUN ? "k" + child.callName() : Interpreter.KIND;
  }

  record Untyped(TaskContext steps) implements Api {
    static final int RETRIES = 3;

    static Task task(String kind, String part) {
      return Task.of(kind, (Object) part).retries(RETRIES).timeout(TIME_OUT);
    }

    @Override
    public Pending<String> startChild(Op child) {
      Task task = task(kindOf(child), Interpreter.valueOf(child));
      return (child.flag() == Flag.DETACHED
              ? steps.startDetached(child.id(), task)
              : steps.start(child.id(), task))
          .as(String.class);
    }

    @Override
    public String runChild(Op child) throws InterruptedException {
      return MeshJson.read(
          steps.run(task(kindOf(child), Interpreter.valueOf(child))), String.class);
    }

    @Override
    public Pending<?> nextSignal(String name, boolean isRequest) {
      return steps.nextSignal(name).as(String.class);
    }

    @Override
    public Optional<String> signal(String name, Duration timeout) {
      return steps.signal(name, timeout).map(it -> MeshJson.read(it, String.class));
    }

    @Override
    public void reply(Pending<?> request, Object taken, String answer) {
      steps.reply(request, MeshJson.write(answer));
    }
  }

  /**
   * The settings of a play's typed kinds, and those that their tasks set instead.
   *
   * @param ofTasks the retries of each task, which then also has its own time-out
   */
  record Policy(int retries, Optional<Integer> ofTasks, Exactness exactness) {
    Kind<String, String> kind(String name) {
      Kind<String, String> kind =
          Kind.of(name, String.class, String.class).retries(retries).timeout(TIME_OUT);
      return exactness == Exactness.NEVER ? kind : kind.exact();
    }

    Policy beforeExact() {
      return new Policy(retries, ofTasks, Exactness.NEVER);
    }

    TypedTask<String> task(String kind, String part) {
      TypedTask<String> task = kind(kind).task(part);
      return ofTasks.map(it -> task.retries(it).timeout(TIME_OUT)).orElse(task);
    }
  }

  record Typed(Steps steps, Policy policy) implements Api {
    /** Gives the drawn call {@code X.2} the id 2. */
    @Override
    public Optional<StepsWithId> withIdOf(Op op) {
      return policy.exactness() != Exactness.NEVER && op.id().contains(".")
          ? Optional.of(steps.withId(op.id().substring(op.callName().length() + 1)))
          : Api.super.withIdOf(op);
    }

    private TypedTask<String> taskOf(Op child) {
      TypedTask<String> task = policy.task(kindOf(child), Interpreter.valueOf(child));
      return child.flag() == Flag.OWN_ID ? task.id("own") : task;
    }

    @Override
    public Pending<String> startChild(Op child) {
      TypedTask<String> task = taskOf(child);
      String name = child.callName();
      boolean isDetached = child.flag() == Flag.DETACHED;
      return withIdOf(child)
          .map(it -> isDetached ? it.startDetached(name, task) : it.start(name, task))
          .orElseGet(() -> isDetached ? steps.startDetached(name, task) : steps.start(name, task));
    }

    Pending<String> startChild(Op child, Undo<String> undo) {
      TypedTask<String> task = taskOf(child);
      return withIdOf(child)
          .map(it -> it.start(child.callName(), task, undo))
          .orElseGet(() -> steps.start(child.callName(), task, undo));
    }

    @Override
    public String runChild(Op child) throws Exception {
      TypedTask<String> task = taskOf(child);
      Optional<StepsWithId> withId = withIdOf(child);
      return withId.isPresent() ? withId.get().run(task) : steps.run(task);
    }

    @Override
    public Pending<?> nextSignal(String name, boolean isRequest) {
      return isRequest
          ? steps.nextRequest(Request.of(name, String.class, String.class))
          : steps.nextSignal(Signal.of(name, String.class));
    }

    @Override
    public Optional<String> signal(String name, Duration timeout) throws Exception {
      return steps.signal(Signal.of(name, String.class), timeout);
    }

    @Override
    @SuppressWarnings("unchecked") // nextSignal has chosen the types
    public void reply(Pending<?> request, Object taken, String answer) {
      ((Request.Taken<String, String>) taken).reply(answer);
    }
  }
}
