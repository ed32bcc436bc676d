package dev.mesh.task.replay.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.task.Task;
import dev.mesh.task.replay.calls.Handles.Handle;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Signal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The calls of a handler that wait for timers, signals and several outcomes. */
public final class WaitCalls {
  private static final Duration LONGEST_TIMER = Duration.ofDays(365_000);

  private final Calls calls;
  private final CallGate gate;
  private final CallNames names;
  private final Handles handles;
  private final Flow flow;
  private final RunEnd end;
  private final RunHistory history;

  public WaitCalls(Calls calls, RunHistory history) {
    this.calls = calls;
    this.gate = calls.gate();
    this.names = calls.names();
    this.handles = calls.handles();
    this.flow = calls.flow();
    this.end = calls.end();
    this.history = history;
  }

  // ---- timers

  public void sleep(Duration duration) {
    gate.quietRun(() -> {
      String timer = names.next(EntryKind.SLEEP);
      boolean isLate = flow.isLateTimer(timer);
      flow.get(startTimer(timer, duration));
      flow.checkPlace(timer, isLate);
    });
  }

  public Pending<Void> timer(String name, CallId id, Duration duration) {
    return handles.of(
        gate.quietCall(() -> startTimer(names.ofWait(EntryKind.TIMER, name, id), duration)),
        over -> null);
  }

  Awaitable startTimer(String entry, Duration duration) throws InterruptedException {
    names.countWait();
    if (flow.isNew(entry)) {
      Duration bounded = duration.compareTo(LONGEST_TIMER) < 0 ? duration : LONGEST_TIMER;
      history.startTimer(entry, bounded.isNegative() ? 0 : bounded.toMillis(), "");
    }
    return new Awaitable.Event(entry);
  }

  // ---- signals

  public byte[] signal(String name) {
    return gate.quietCall(() -> calls.valueOf(next(name)));
  }

  public Optional<byte[]> signal(String name, Duration timeout) {
    return signalWithin(name, next(name), timeout).map(handles::bytesOf);
  }

  public <T> Optional<T> signal(Signal<T> signal, Duration timeout) throws Exception {
    if (signal.type().getType() == Void.class) {
      throw end.refuse(
          "the signal '%s' has no value that could tell it from a time-out; call signal(\"%1$s\", timeout)"
              .formatted(signal));
    }
    Awaitable next = next(signal.name());
    Handle<T> value = handles.typed(next, signal.type().getType());
    if (signalWithin(signal.name(), value.awaited(), timeout).isEmpty()) {
      return Optional.empty();
    }
    T sent = value.get();
    if (sent == null) {
      throw end.refuse(
          "the signal '%s' is null, which would pass for a time-out; send a value"
              .formatted(signal));
    }
    return Optional.of(sent);
  }

  private Optional<Bytes> signalWithin(String name, Awaitable signal, Duration timeout) {
    return gate.quietCall(() -> {
      String timer = names.next(EntryKind.TIMER.entry(name + ":"));
      boolean isLate = flow.isLateTimer(timer);
      List<Awaitable> both = List.of(signal, startTimer(timer, timeout));
      String first = names.next(EntryKind.FIRST.entry(name + ":"));
      if (isLate && history.has(timer) && !history.has(first)) {
        // The decision would cross the border, and a wrong version must store nothing.
        history.replayWait(both);
        flow.checkPlace(timer, true);
      }
      if (flow.first(first, both) == 0) {
        return Optional.of(flow.get(signal));
      }
      flow.checkPlace(timer, isLate);
      return Optional.empty();
    });
  }

  public Pending<byte[]> nextSignal(String name) {
    return handles.of(next(name), Bytes::toArray);
  }

  Awaitable next(String signal) {
    names.countWait();
    Awaitable next = new Awaitable.Signal(Task.checkStep(signal), history.signals);
    history.askFor(next.entry());
    return next;
  }

  // ---- several outcomes

  public <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    List<Awaitable> awaitables = handles.awaitablesOf(pending);
    List<Bytes> stored = gate.call(() -> flow.getAll(names.next("all:"), awaitables));
    List<T> results = new ArrayList<>();
    for (int i = 0; i < stored.size(); i++) {
      results.add(handles.own(pending.get(i)).valueOf(stored.get(i)));
    }
    return results;
  }

  public <P extends Pending<?>> P first(String name, List<P> pending) {
    if (pending.isEmpty() || pending.size() > Wait.MAX_ENTRIES) {
      throw end.refuse(
          "'%s' waits for the first of %d; give it 1 to %d"
              .formatted(name, pending.size(), Wait.MAX_ENTRIES));
    }
    return pending.get(
        gate.quietCall(() ->
            flow.first(
                names.ofWait(EntryKind.FIRST, name, CallId.NONE), handles.awaitablesOf(pending))));
  }
}
