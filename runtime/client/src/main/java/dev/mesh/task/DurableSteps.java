package dev.mesh.task;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Vote;
import dev.mesh.task.steps.WrongVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Divides the work of a handler into steps whose outcomes survive a failure of the handler.
 *
 * <pre>{@code
 * workflows.handle(Kind.workflow("order", String.class, String.class), (item, steps) -> {
 *   steps.step("charge", () -> bank.charge(steps.idempotencyKey(), item));
 *   steps.sleep(Duration.ofDays(1));
 *   return steps.step("date", String.class, () -> item + " leaves on " + LocalDate.now());
 * });
 * }</pre>
 *
 * <p>A workflow's handler gets these calls as part of {@link dev.mesh.workflow.Steps}. Begin there.
 *
 * <p><b>Whatever a handler has seen and acted on is stored with its task, and every later run sees
 * the same.</b> After a failure or a wait, the handler runs again from the beginning, perhaps at
 * another worker, and its calls return what they have returned before. Code that cannot meet this
 * history stops as a {@link WrongVersion}.
 *
 * <p>Code between the steps runs each time, so everything with a side effect belongs in a step. A
 * step runs again if its worker is lost before the mesh has stored its result. It also runs again
 * if its failure ends the attempt. A failure that the handler catches and goes on from is stored.
 *
 * <p>Each step, child and timer needs a unique name of 1 to 100 characters of {@code
 * [A-Za-z0-9._-]}. One thread at a time may call these methods, and never from inside a step.
 *
 * <p>A wait for a time, a signal or a child ends the present run with an {@link Error}, which a
 * handler must not catch. The task then needs neither a thread nor a slot until its wait is over.
 * Any wait or step may throw {@link Cancelled}.
 */
public interface DurableSteps {
  /** Work without a result. */
  @FunctionalInterface
  interface Action {
    void run() throws Exception;
  }

  /** Work whose value is not kept. */
  @FunctionalInterface
  interface Expression {
    Object evaluate() throws Exception;
  }

  // ---- one after the other

  /**
   * Runs a step and returns its result, or returns the stored result if the step has finished
   * before. For results other than bytes, use {@link #step(String, Class, Callable)}.
   */
  byte[] step(String name, Callable<byte[]> work) throws Exception;

  /** Runs a step whose result is an object, which is stored as JSON. */
  default <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    byte[] json = step(name, () -> MeshJson.write(work.call()));
    return MeshJson.read(json, type);
  }

  /** Runs a step whose result has a generic type, such as a list of records. */
  default <T> T step(String name, TypeReference<T> type, Callable<T> work) throws Exception {
    return start(Step.of(name, type, work)).get();
  }

  /** Runs a step without a result, unless it has finished before. */
  default void step(String name, Action work) throws Exception {
    step(
        name,
        () -> {
          work.run();
          return new byte[0];
        });
  }

  /**
   * Runs a step without a result. If the work returns a {@code CompletionStage}, or Reactor's
   * {@code Mono} or {@code Flux}, the step waits for it, and fails with it.
   */
  default void step(String name, Expression work) throws Exception {
    step(name, (Action) work::evaluate);
  }

  /**
   * Waits for at least {@code duration}. Calls of this method have no names and are identified by
   * their order, so the order must be the same in every run.
   */
  void sleep(Duration duration);

  /**
   * Waits for the next signal of this name, and returns its value. See {@link Tasks#signal} and
   * {@link Tasks#queueSignal}. In a workflow, use {@link
   * dev.mesh.workflow.Steps#signal(dev.mesh.workflow.Signal) signal(Signal)}, which has a type.
   */
  byte[] signal(String name);

  /**
   * Waits for the next signal of this name, for at most {@code timeout}. A signal that comes later
   * is left for the next call. In a workflow, use {@link
   * dev.mesh.workflow.Steps#signal(dev.mesh.workflow.Signal, Duration) signal(Signal, Duration)},
   * which has a type.
   */
  default Optional<byte[]> signal(String name, Duration timeout) {
    throw unsupported();
  }

  /**
   * Runs a child without a name, and returns its result. The mesh submits that task once, as {@code
   * PARENT:1}, {@code PARENT:2} and so on. Every run must ask for the same kinds and payloads in
   * the same order. In a workflow, use {@link
   * dev.mesh.workflow.Steps#run(dev.mesh.workflow.TypedTask) run(TypedTask)}, whose child has a
   * name and types.
   *
   * @throws TasksException if the child ends without a result
   */
  byte[] run(Task task) throws InterruptedException;

  // ---- values that differ between runs

  /**
   * Returns the present time, and the same in every later run. It is stored as the step {@code
   * mesh.now.N}, so the order of these calls must be the same in every run.
   */
  default Instant now() {
    throw unsupported();
  }

  /** Returns a random UUID, which is stored like {@link #now}. */
  default UUID uuid() {
    throw unsupported();
  }

  /** Returns a random number of at least 0 and less than 1, which is stored like {@link #now}. */
  default double random() {
    throw unsupported();
  }

  // ---- in parallel

  /**
   * Starts a step, which runs beside the others from the handler's next wait on. The task does not
   * complete before the step has ended, unless the step has lost in {@link #first}.
   */
  default <T> Pending<T> start(Step<T> step) {
    throw unsupported();
  }

  /**
   * Starts a child under the id {@code PARENT:name}, in place of its own. It is submitted with the
   * handler's next wait, and cancelled with its parent. In a workflow, use {@link
   * dev.mesh.workflow.Steps#start(String, dev.mesh.workflow.TypedTask) start(String, TypedTask)}.
   */
  default Pending<byte[]> start(String name, Task child) {
    throw unsupported();
  }

  /**
   * Starts a child that goes on when its parent is cancelled. In a workflow, use {@link
   * dev.mesh.workflow.Steps#startDetached(String, dev.mesh.workflow.TypedTask)
   * startDetached(String, TypedTask)}.
   */
  default Pending<byte[]> startDetached(String name, Task child) {
    throw unsupported();
  }

  /**
   * Returns the id of a child that the handler has started under this name. That is {@code
   * PARENT:name}, with a suffix if another task had that id. Submits the child at once.
   */
  default String childId(String name) {
    throw unsupported();
  }

  /**
   * Returns the outcome of the task that has superseded a child, or of whichever task runs in its
   * place in the end. This starts a child that waits for that task. A cancel stops only that wait.
   * In a workflow, use {@link dev.mesh.workflow.Steps#winner(dev.mesh.workflow.Kind, String)
   * winner(Kind, String)}.
   *
   * @param id see {@link TasksException.Superseded#supersededBy}
   */
  default Pending<byte[]> winner(String name, String id) {
    throw unsupported();
  }

  /** Starts a timer, for example as a time-out in {@link #first}. */
  default Pending<Void> timer(String name, Duration duration) {
    throw unsupported();
  }

  /**
   * Returns the next signal of this name. It is taken only by {@code get}, or by coming first. In a
   * workflow, use {@link dev.mesh.workflow.Steps#nextSignal(dev.mesh.workflow.Signal)
   * nextSignal(Signal)}, which has a type.
   */
  default Pending<byte[]> nextSignal(String name) {
    throw unsupported();
  }

  /** Returns the result of a task that this one has waited for, see {@link Task#after}. */
  default Pending<byte[]> resultOf(String id) {
    throw unsupported();
  }

  /**
   * Waits until all have ended, and returns their results in the same order.
   *
   * @throws Exception the failure of the first in the list that has failed
   */
  default <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    throw unsupported();
  }

  /**
   * Waits until one has ended, with a result or a failure, and returns that element of the list.
   * The others go on; a step among them is interrupted if it still runs when the task ends. An
   * exact task then also cancels the children among them, awaits all losers, and runs their undos.
   *
   * @param pending 1 to 100
   */
  default <P extends Pending<?>> P first(String name, List<P> pending) {
    throw unsupported();
  }

  /**
   * Keeps a step, such as a loser of {@link #first}, from starting or being retried until the
   * handler waits for it again. A try that works now goes on until the task ends. An exact kind may
   * also give up a child, which {@linkplain Pending#cancel cancels} that child.
   */
  default void giveUp(Pending<?> step) {
    throw unsupported();
  }

  // ---- the context of steps

  /**
   * Returns a UUID by which another system can tell that the present step runs again. It is the
   * same in all tries of that step, also after a crash or a retry of the task. It changes with
   * {@link #continueAsNew}, a reused task id, and an operator's rerun or copy.
   *
   * @throws PermanentFailure outside the thread of a step, and below feature level 4
   */
  default String idempotencyKey() {
    throw unsupported();
  }

  /**
   * Returns the number of the present step's try, from 1. A try that a crash cuts off repeats its
   * number.
   *
   * @throws PermanentFailure outside the thread of a step
   */
  default int tryNumber() {
    throw unsupported();
  }

  /**
   * Lets each later step see the value that a variable has when the handler starts that step, on
   * whichever thread the step runs. An undo sees the value of its call. The value is removed when
   * the run ends.
   */
  default void carry(ThreadLocal<?> variable) {
    throw unsupported();
  }

  /**
   * Wraps the work of each later step, and each later undo, when the handler makes that call, as in
   * {@code carry(work -> Context.current().wrap(work))}. SLF4J's MDC needs no such hook.
   */
  default void carry(UnaryOperator<Callable<byte[]>> hook) {
    throw unsupported();
  }

  // ---- callers, readers and voters

  /**
   * Replies with up to 256 KiB to a {@link #nextSignal signal} that the handler has taken, and
   * returns when a majority has the reply. See {@link Tasks#request}. In a workflow, take a typed
   * {@link dev.mesh.workflow.Steps#request request}, and call its {@code reply}.
   */
  default void reply(Pending<?> signal, byte[] value) {
    throw unsupported();
  }

  /**
   * Adds up to 64 KiB to the task's {@linkplain Tasks#stream stream}. Unlike the other calls, this
   * works inside a step. If that step runs again, readers drop its chunks since its last
   * checkpoint; if the handler goes on without its result, they drop all. Each run replaces the
   * chunks from outside steps. Blocks while too much is unsent. An empty chunk adds nothing, but
   * also throws if the run has ended.
   */
  default void emit(byte[] chunk) {
    throw unsupported();
  }

  /** Emits a text as UTF-8. Half of a surrogate pair at its end waits for the next text. */
  default void emit(String text) {
    emit(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns a way to emit text for the present step from other threads, such as a library's
   * callbacks. It throws once this try of the step has ended.
   */
  default Consumer<String> emitter() {
    return this::emit;
  }

  /**
   * Sets a {@linkplain Task#tag tag} of the task. The mesh stores it before the next step or wait,
   * and later children inherit it.
   */
  default void tag(String name, String value) {
    throw unsupported();
  }

  /** Asks for a vote, and waits for its approval, rejection or expiry. */
  default Vote.Result vote(String name, Vote vote) throws Exception {
    return startVote(name, vote).get();
  }

  /** Starts a vote as the child {@code PARENT:name}. */
  default Pending<Vote.Result> startVote(String name, Vote vote) {
    throw unsupported();
  }

  // ---- the life of a workflow

  /**
   * Runs calls that a cancel must not skip, such as a compensation. {@link Cancelled} then comes
   * from the next call after them. Children that they start are detached. To take a step back in a
   * workflow, give that step an {@linkplain Step#undo(dev.mesh.task.steps.Undo) undo} instead.
   */
  default void uncancellable(Action calls) throws Exception {
    throw unsupported();
  }

  /**
   * Lets only the clean-up run after a cancel: each later call outside {@link #uncancellable}
   * throws {@link Cancelled} again. Call it before the first step, or register the handler through
   * {@link HandlerRegistry#stickyCancel}. The handler of a {@linkplain
   * dev.mesh.workflow.Kind#workflow workflow} follows this rule without the call.
   */
  default void stickyCancel() {
    throw unsupported();
  }

  /**
   * Sets the state that {@link TaskView#state} shows, as JSON of at most 32 KiB. The mesh stores it
   * before the next step or wait.
   */
  default void publish(Object state) {
    throw unsupported();
  }

  /**
   * Ends this run, and starts the task afresh under the same id: with a new payload, which is
   * written as JSON unless it is a {@code byte[]}, and with an empty history. The published state
   * and the signals that were not taken stay. Never returns.
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // lets a handler write "return continueAsNew"
  default <T> T continueAsNew(Object payload) throws Exception {
    throw unsupported();
  }

  /**
   * Lets a handler distinguish old tasks from new ones after the steps in its code have changed.
   * Returns false for an old task, and true for a new one. A task is old if an earlier run got
   * beyond this point without making this call, even if only to wait. The answer is the same in all
   * later calls and runs of the task.
   *
   * <p>Keep the call in the handler until all tasks that have executed the call have ended.
   */
  boolean version(String name);

  private UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException(
        getClass().getName() + " implements only steps that run one after the other");
  }
}
