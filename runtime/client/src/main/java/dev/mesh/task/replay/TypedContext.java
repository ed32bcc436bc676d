package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.Task;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Adds the mailbox, and further calls that only the handler of a typed kind has. Thread-safe. */
public abstract sealed class TypedContext extends HandlerContext permits HandlerRun {
  TypedContext(RunInput task, RunHost host, Parking parking) {
    super(task, host, parking);
  }

  @Override
  public <Q, A> Pending<Request.Taken<Q, A>> nextRequest(Request<Q, A> request) {
    return parts.mailboxCalls.nextRequest(request);
  }

  @Override
  public Map<String, String> headersOf(Signal<?> signal) {
    return parts.mailboxCalls.headersOf(signal.name());
  }

  @Override
  public <T> Listener.Handle listen(Signal<T> signal, Listener<T> listener) {
    return parts.mailboxCalls.listen(signal, listener);
  }

  @Override
  public <Q, A> Listener.Handle listen(
      Request<Q, A> request, Listener<Request.Taken<Q, A>> listener) {
    return parts.mailboxCalls.listen(request, listener);
  }

  @Override
  public void until(BooleanSupplier condition) {
    parts.mailboxCalls.until(condition, Optional.empty());
  }

  @Override
  public boolean until(BooleanSupplier condition, Duration timeout) {
    return parts.mailboxCalls.until(condition, Optional.of(timeout));
  }

  @Override
  public void dropUndos() {
    parts.undoCalls.dropAll();
  }

  @Override
  public void dropUndos(Pending<?> call) {
    parts.undoCalls.drop(call);
  }

  @Override
  public void heartbeat() {
    parts.steps.tries.checkInside("heartbeat");
    parts.steps.sources.ofThisStep().beat();
  }

  @Override
  public void retireVersion(String name) {
    if (!parts.rules.hasExactKind()) {
      parts.checks.requireExact("retires the version '%s'".formatted(name));
    }
    Bytes value = isExact() ? HistoryEntry.RETIRED : Bytes.EMPTY;
    parts.gate.quietRun(
        () -> parts.flow.version(EntryKind.VERSION.entry(Task.checkStep(name)), value));
  }

  @Override
  public void untag(String name) {
    parts.outputCalls.untag(name);
  }

  /** A step works only beyond the border, where this is false. */
  @Override
  public boolean isReplaying() {
    return parts.host.isDry() || !parts.history.isReplayed() || parts.history.hasWaitAhead();
  }

  @Override
  public Kind<?, ?> typedKind() {
    return parts.rules.policy().orElseThrow().kind();
  }

  @Override
  public Object scope() {
    return parts.scopes.current();
  }

  @Override
  public int level() {
    return parts.host.level();
  }

  @Override
  public Door door() {
    return parts.host.door();
  }
}
