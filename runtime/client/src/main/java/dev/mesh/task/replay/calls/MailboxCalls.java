package dev.mesh.task.replay.calls;

import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.replay.flow.Listeners;
import dev.mesh.task.replay.flow.UnstoredMarks;
import dev.mesh.task.replay.flow.WaitLoop;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Values;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The calls of a handler that listen to signals, and that answer requests. */
public final class MailboxCalls {
  private final Calls calls;
  private final WaitCalls waits;
  private final RunHistory history;
  private final Listeners listeners;
  private final WaitLoop loop;

  public MailboxCalls(
      Calls calls, WaitCalls waits, RunHistory history, Listeners listeners, WaitLoop loop) {
    this.calls = calls;
    this.waits = waits;
    this.history = history;
    this.listeners = listeners;
    this.loop = loop;
  }

  // ---- listeners

  public <T> Listener.Handle listen(Signal<T> signal, Listener<T> listener) {
    return listen(
        signal.name(), it -> calls.handles().typed(it, signal.type().getType()), listener);
  }

  public <Q, A> Listener.Handle listen(
      Request<Q, A> request, Listener<Request.Taken<Q, A>> listener) {
    return listen(request.signal().name(), it -> handleOf(request, it), listener);
  }

  private <T> Listener.Handle listen(
      String name, Function<Awaitable, Handles.Handle<T>> reader, Listener<T> listener) {
    Objects.requireNonNull(listener, "the listener is null");
    checkAllowed("listens to '%s'".formatted(name));
    Supplier<Listeners.Next> source =
        () -> {
          Handles.Handle<T> handle = reader.apply(new Awaitable.Signal(name, history.signals));
          return new Listeners.Next(
              (Awaitable.Signal) handle.awaited(),
              stored -> {
                calls.host().noteRead(handle.awaitable.entry());
                listener.hear(handle.valueOf(stored));
              });
        };
    return calls.gate().quietCall(() -> listeners.add(name, source));
  }

  private void checkAllowed(String what) {
    calls.end().checkGoesOn();
    calls.checks().requireExact(what);
    calls.scopes().checkOutsideUndo(what);
  }

  public boolean until(BooleanSupplier condition, Optional<Duration> timeout) {
    checkAllowed("calls until()");
    calls.scopes().checkInMainFlow("calls until()");
    return calls
        .gate()
        .quietCall(() -> {
          String call = calls.names().next("until:");
          return holds(condition) || await(call, () -> holds(condition), timeout);
        });
  }

  /** Tests a condition outside the gate, so that it may read the state of the key. */
  private boolean holds(BooleanSupplier condition) {
    calls.gate().lend();
    boolean holds = condition.getAsBoolean();
    calls.gate().reclaim();
    if (!holds) {
      listeners.signals().forEach(it -> history.askFor(it.entry()));
    }
    return holds;
  }

  private boolean await(String call, BooleanSupplier condition, Optional<Duration> timeout)
      throws InterruptedException {
    if (timeout.isEmpty()) {
      return loop.until(call, Optional.empty(), condition);
    }
    String timer = EntryKind.TIMER.entry("mesh." + call);
    boolean isLate = calls.flow().isLateTimer(timer);
    boolean holds =
        loop.until(call, Optional.of(waits.startTimer(timer, timeout.get())), condition);
    calls.flow().checkPlace(timer, isLate && !holds);
    return holds;
  }

  public Map<String, String> headersOf(String name) {
    return calls
        .gate()
        .quietCall(
            () -> history.signals.lastTaken(name).map(history.signals::headersOf).orElse(Map.of()));
  }

  // ---- requests

  public <Q, A> Pending<Request.Taken<Q, A>> nextRequest(Request<Q, A> request) {
    return handleOf(request, waits.next(request.signal().name()));
  }

  private <Q, A> Handles.Handle<Request.Taken<Q, A>> handleOf(
      Request<Q, A> request, Awaitable next) {
    Handles.Handle<Q> signal = calls.handles().typed(next, request.signal().type().getType());
    return signal.map(value ->
        new Asked<>(
            value,
            answer -> reply(request, signal, answer),
            new LinkedHashMap<>(history.signals.headersOf(next.entry())),
            reason -> reject(next, reason)));
  }

  /**
   * The stored fingerprints of steps cover the final fields of this record, so only its value may
   * add to them.
   */
  private record Asked<Q, A>(
      Q value, Consumer<A> sender, Map<String, String> headers, Consumer<String> refuser)
      implements Request.Taken<Q, A> {
    @Override
    public void reply(A answer) {
      sender.accept(answer);
    }

    @Override
    public void reject(String reason) {
      refuser.accept(reason);
    }
  }

  private <Q, A> void reply(Request<Q, A> request, Pending<Q> signal, A answer) {
    try {
      WrittenValue written =
          Values.write(answer, request.replyType().getType(), calls.values().classes());
      reply(signal, calls.accept("the reply to '%s'".formatted(request), written).toArray());
    } catch (IllegalArgumentException e) {
      throw calls
          .end()
          .refuse(
              "the handler replies to '%s', but the mesh %s".formatted(request, e.getMessage()));
    }
  }

  public void reply(Pending<?> signal, byte[] value) {
    calls.checks().requireNotes("replies");
    Awaitable asked = calls.handles().own(signal).awaitable;
    Bytes copy = Bytes.wrap(value.clone());
    calls
        .checks()
        .checkSize("the reply to '%s'".formatted(asked.entry()), copy, History.MAX_VALUE_BYTES);
    answer(EntryKind.REPLY, asked, copy);
  }

  private void reject(Awaitable asked, String reason) {
    calls.checks().requireExact("rejects '%s'".formatted(asked.entry()));
    answer(EntryKind.REJECTED, asked, UnstoredMarks.shortened(Objects.toString(reason, "")));
  }

  private void answer(EntryKind kind, Awaitable asked, Bytes value) {
    calls
        .gate()
        .quietRun(() -> {
          if (!(asked instanceof Awaitable.Signal it) || !it.claimReply()) {
            throw calls
                .end()
                .refuse(
                    "the handler cannot reply to '%s'; reply once, and only to a signal that it has taken"
                        .formatted(asked.entry()));
          }
          calls.flow().reply(kind.entry(asked.entry()), value);
        });
  }
}
