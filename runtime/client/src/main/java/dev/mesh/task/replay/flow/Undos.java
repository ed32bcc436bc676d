package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.usercode.ThreadContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The undos of a run. Its {@code Endings} say which of them are due, and in which order. An undo is
 * handler code, so it runs outside the gate, and later runs replay it.
 */
public final class Undos {
  /** The undo of a call. */
  public record Registered(StartedCall call, Scope scope, CallGate.Action code) {}

  private final RunHistory history;
  private final CallGate gate;
  private final Flow flow;
  private final StartedCalls started;
  private final Scopes scopes;
  private final RunEnd end;

  /** The undos that have not run, in the order of their calls. */
  private final Map<String, Registered> open = new LinkedHashMap<>();

  public Undos(
      RunHistory history,
      CallGate gate,
      Flow flow,
      StartedCalls started,
      Scopes scopes,
      RunEnd end) {
    this.history = history;
    this.gate = gate;
    this.flow = flow;
    this.started = started;
    this.scopes = scopes;
    this.end = end;
  }

  /** Notes a step or an owned child that the handler has started, with its undo. */
  public void register(StartedCall call, CallId id, Optional<CallGate.Action> undo) {
    if (undo.isEmpty()) {
      checkNoneIsAnnounced(call.name);
    }
    started.add(call);
    if (undo.isPresent()) {
      call.isStanding = history.has(EntryKind.STANDS.entry(call.name));
      if (!call.isStanding) {
        open.put(
            call.name, new Registered(call, scopes.current().forUndo(id), inContext(undo.get())));
      }
    }
  }

  private CallGate.Action inContext(CallGate.Action undo) {
    ThreadContext carried = scopes.current().carried;
    Callable<byte[]> code =
        () -> {
          undo.run();
          return new byte[0];
        };
    return carried.asHandler(() -> carried.wrapUndo(RunThreads.guard, code))::call;
  }

  public List<String> openCalls() {
    return List.copyOf(open.keySet());
  }

  /** Drops the undos of these calls, and returns the calls that have had one. */
  public List<String> drop(List<String> calls) {
    List<String> dropped = calls.stream().filter(open::containsKey).toList();
    dropped.forEach(it -> open.remove(it).call().isStanding = true);
    return dropped;
  }

  public void checkNoneIsAnnounced(String call) {
    if (history.announcementOf(call).filter(Announcement::hasUndo).isPresent()) {
      throw end.wrongVersion(
          "an earlier run has started '%s' with an undo, which this code lacks; keep the undo for older tasks, and retry this task"
              .formatted(call));
    }
  }

  /**
   * Returns whether an undo is open whose call counts.
   *
   * @param isReturn spares the calls whose result the handler has got
   */
  public boolean hasAny(boolean isReturn, Predicate<StartedCall> counts) {
    return candidates(isReturn).map(Registered::call).anyMatch(counts);
  }

  /** Closes all undos, and returns those that are not spared. The latest call comes first. */
  public List<Registered> take(boolean isReturn) {
    List<Registered> due = new ArrayList<>(candidates(isReturn).toList());
    open.clear();
    Collections.reverse(due);
    return due;
  }

  private Stream<Registered> candidates(boolean isReturn) {
    return open.values().stream().filter(it -> !isReturn || !hasGivenResult(it.call()));
  }

  private boolean hasGivenResult(StartedCall call) {
    return call.isSeen && history.has(call.name) && !history.has(EntryKind.FAILED.entry(call.name));
  }

  /**
   * Runs an undo, and waits for the calls that it has started. Any failure leaves the task stuck.
   *
   * @param whenDone runs inside the gate
   */
  public void run(Registered undo, CallGate.Action whenDone) {
    int before = started.all().size();
    try {
      scopes.runIn(
          undo.scope(),
          () -> {
            undo.code().run();
            gate.run(() -> {
              flow.getStarted(before, any -> true);
              whenDone.run();
            });
          });
    } catch (Throwable failure) {
      end.checkGoesOn();
      throw end.fail(
          new Stuck(
              StoredFailures.unwrap(failure),
              new UndoAdvice(history, started, undo.call(), before)));
    }
  }
}
