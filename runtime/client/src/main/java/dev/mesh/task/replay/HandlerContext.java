package dev.mesh.task.replay;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.replay.flow.Scope;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.StepsWithId;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The context that a handler gets. It passes each call to the part of the run that has its rule.
 * Thread-safe.
 */
public abstract sealed class HandlerContext implements KindHandler.Run permits TypedContext {
  final RunParts parts;

  /**
   * The task that this one cleans up after, or else this task. Keep this field here, under this
   * name: it is a part of the stored fingerprint of each step that captures the context.
   */
  volatile String id;

  volatile boolean isCleanup;

  HandlerContext(RunInput task, RunHost host, Parking parking) {
    id = task.id();
    parts = new RunParts(task, host, parking, () -> id);
  }

  // ---- the task

  @Override
  public String id() {
    return id;
  }

  @Override
  public String kind() {
    return parts.task.kind();
  }

  @Override
  public byte[] payload() {
    parts.host.noteRead("");
    return parts.values.unpack(parts.task.payload()).toArray();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T payloadAs(Type type) {
    parts.host.noteRead("");
    return parts.payloads.read(type);
  }

  @Override
  public byte[] resultAs(Object result, Optional<Type> type) {
    parts.returned.checkNoneIsLost("the handler", result);
    return parts.payloads.writeResult(result, type).toArray();
  }

  @Override
  public void warn(String warning) {
    parts.warnings.add(warning);
  }

  @Override
  public <T> Optional<T> keyState(TypeReference<T> type) {
    parts.host.noteRead(EntryKind.KEY.entry());
    return parts.keyState.read(type.getType());
  }

  @Override
  public void setKeyState(Object value) {
    parts.keyState.write(value);
  }

  @Override
  public int attempt() {
    parts.gate.allowOtherWay(); // a handler that knows its attempt may depend on it
    return parts.task.attempt();
  }

  @Override
  public long token() {
    return parts.task.token();
  }

  @Override
  public Optional<Instant> deadline() {
    return parts.task.deadline();
  }

  @Override
  public TaskMetadata metadata() {
    return parts.task.metadata();
  }

  @Override
  public void progress(String note) {
    String shown = RunTexts.shortenProgress(note);
    parts.host.room().ifPresent(it -> it.recordProgress(shown));
    parts.host.progress(shown);
  }

  @Override
  public void print(String text) {
    parts.host.print(text);
  }

  @Override
  public boolean cancelled() {
    // A clean-up step must not take the cancel for its own, so only the code between steps sees it.
    return parts.end.isStopped()
        || parts.steps.tries.isInterrupted()
        || ((isCleanup || parts.notices.isCancelled())
            && parts.gate.isBetweenCalls()
            && parts.cancels.isReached());
  }

  // ---- steps

  @Override
  public StepsWithId withId(String item) {
    try {
      return new ContextWithId(this, CallId.of(item));
    } catch (IllegalArgumentException e) {
      throw parts.end.refuseAndLeave(e.getMessage());
    }
  }

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    return parts.stepCalls.run(name, CallId.NONE, work);
  }

  @Override
  public <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    return start(Step.of(name, type, work)).get();
  }

  @Override
  public void step(String name, Expression work) throws Exception {
    step(name, withoutResult(name, work));
  }

  Callable<byte[]> withoutResult(String name, Expression work) {
    return () -> {
      parts.returned.ofStep(name, work.evaluate());
      return new byte[0];
    };
  }

  @Override
  public <T> Pending<T> start(Step<T> step) {
    return parts.stepCalls.start(step, CallId.NONE);
  }

  @Override
  public void giveUp(Pending<?> pending) {
    parts.stepCalls.giveUp(pending);
  }

  @Override
  public void carry(ThreadLocal<?> variable) {
    parts.scopes.current().carried.add(Objects.requireNonNull(variable));
  }

  @Override
  public void carry(UnaryOperator<Callable<byte[]>> hook) {
    parts.scopes.current().carried.add(Objects.requireNonNull(hook));
  }

  @Override
  public String idempotencyKey() {
    return parts.steps.tries.idempotencyKey();
  }

  @Override
  public int tryNumber() {
    return parts.steps.tries.number();
  }

  @Override
  public boolean isExact() {
    return parts.rules.isExact();
  }

  @Override
  public Instant now() {
    return Instant.parse(parts.stepCalls.draw("now", () -> parts.host.now().toString()).asText());
  }

  @Override
  public UUID uuid() {
    return UUID.fromString(parts.stepCalls.draw("uuid", UUID::randomUUID).asText());
  }

  @Override
  public double random() {
    return parts
        .stepCalls
        .draw("random", () -> ThreadLocalRandom.current().nextDouble())
        .asDouble();
  }

  // ---- waits

  @Override
  public void sleep(Duration duration) {
    parts.waitCalls.sleep(duration);
  }

  @Override
  public Pending<Void> timer(String name, Duration duration) {
    return parts.waitCalls.timer(name, CallId.NONE, duration);
  }

  @Override
  public byte[] signal(String name) {
    return parts.waitCalls.signal(name);
  }

  @Override
  public Optional<byte[]> signal(String name, Duration timeout) {
    return parts.waitCalls.signal(name, timeout);
  }

  @Override
  public <T> Optional<T> signal(Signal<T> signal, Duration timeout) throws Exception {
    return parts.waitCalls.signal(signal, timeout);
  }

  @Override
  public Pending<byte[]> nextSignal(String name) {
    return parts.waitCalls.nextSignal(name);
  }

  @Override
  public void reply(Pending<?> signal, byte[] value) {
    parts.mailboxCalls.reply(signal, value);
  }

  @Override
  public <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    return parts.waitCalls.all(pending);
  }

  @Override
  public <P extends Pending<?>> P first(String name, List<P> pending) {
    return parts.waitCalls.first(name, pending);
  }

  // ---- other tasks

  @Override
  public byte[] run(Task child) {
    return parts.childCalls.run(child);
  }

  @Override
  public Pending<byte[]> start(String name, Task child) {
    return parts.childCalls.start(name, CallId.NONE, false, child);
  }

  @Override
  public <R> Pending<R> start(String name, Task child, TypeReference<R> type, Undo<R> undo) {
    return parts.childCalls.start(name, CallId.NONE, child, type.getType(), undo);
  }

  @Override
  public Pending<byte[]> startDetached(String name, Task child) {
    return parts.childCalls.start(name, CallId.NONE, true, child);
  }

  @Override
  public Pending<Vote.Result> startVote(String name, Vote vote) {
    return parts.childCalls.startVote(name, CallId.NONE, vote);
  }

  @Override
  public Pending<byte[]> winner(String name, String other) {
    return parts.childCalls.winner(name, CallId.NONE, other);
  }

  @Override
  public void keepChildId(String id) {
    parts.childCalls.keepId(id);
  }

  @Override
  public void noteJobKind(String kind) {
    parts.childCalls.noteJobKind(kind);
  }

  @Override
  public String childId(String name) {
    return parts.childCalls.childId(name, CallId.NONE);
  }

  @Override
  public Pending<byte[]> resultOf(String other) {
    return parts.childCalls.resultOf(other);
  }

  // ---- what others see

  @Override
  public void publish(Object state) {
    parts.outputCalls.publish(state);
  }

  @Override
  public void tag(String name, String value) {
    parts.outputCalls.tag(name, value);
  }

  @Override
  public void emit(byte[] chunk) {
    parts.outputCalls.emit(chunk);
  }

  @Override
  public void emit(String text) {
    parts.outputCalls.emitter().accept(text);
  }

  @Override
  public Consumer<String> emitter() {
    return parts.outputCalls.emitter();
  }

  // ---- the life of a workflow

  @Override
  public boolean version(String name) {
    return parts.gate.quietCall(
        () -> parts.flow.version(EntryKind.VERSION.entry(Task.checkStep(name)), Bytes.EMPTY));
  }

  @Override
  public void unwind() {
    checkMayCompensate();
    parts.checks.requireUndos("calls unwind()");
    parts.scopes.checkInMainFlow("calls unwind()");
    Scope main = parts.scopes.main;
    main.muted(() -> main.shielded(parts.endings()::unwind));
  }

  private void checkMayCompensate() {
    // If the history has more, the calls either replay it or stop the run by themselves.
    if (parts.end.unhandled().isPresent() && parts.history.isReplayed()) {
      throw parts.end.wrongVersion(parts.end.unhandled().get().getMessage());
    }
  }

  @Override
  public void uncancellable(Action calls) throws Exception {
    checkMayCompensate();
    // The task of an exact clean-up has ended before any such block could begin.
    boolean isTooLate =
        parts.rules.isExact()
            && parts.task.id().startsWith(id + ":cleanup")
            && !parts.cancels.isSeen();
    if (isTooLate) {
      calls.run();
    } else {
      parts.scopes.current().shielded(calls::run);
    }
  }

  @Override
  public void stickyCancel() {
    parts.cancels.rules().makeSticky();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T continueAsNew(Object payload) throws Exception {
    Bytes next = parts.payloads.writeNext(payload);
    parts.checks.checkSize("the new payload", next, parts.checks.maxResult());
    parts.scopes.checkInMainFlow("continues as new");
    parts.endings().beforeContinuation();
    return parts.gate.call(() -> {
      Continuation continuation =
          new Continuation(parts.values.pack(next), parts.history.signals.lastTaken());
      throw parts.end.leave(Outcome.CONTINUED, continuation.toBytes());
    });
  }
}
