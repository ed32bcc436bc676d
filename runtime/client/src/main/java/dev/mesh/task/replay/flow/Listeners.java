package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.workflow.Listener;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The open listeners of a run. A listener is handler code, so it runs outside the gate, on the
 * stack of the wait that it pauses. The entry {@code heard:X} names that wait, so every run calls
 * the listener there. {@link WaitLoop} says when. Used by one thread at a time.
 */
public final class Listeners {
  /** Leaves half of a wait's entries to the call itself. */
  private static final int MAX_OPEN = History.Wait.MAX_ENTRIES / 2;

  /** Follows the place in {@code heard:X} if the listener lacks the shield of that wait. */
  private static final String UNSHIELDED = " unshielded";

  /** The next signal of a listener, and the code that gets its stored value. */
  public record Next(Awaitable.Signal signal, Listener<Bytes> code) {}

  private static final class Open {
    final Supplier<Next> source;
    final boolean isShielded;
    Next next;

    Open(Supplier<Next> source, boolean isShielded) {
      this.isShielded = isShielded;
      this.source = source;
      this.next = source.get();
    }
  }

  private final Scopes scopes;
  private final RunHistory history;
  private final CallGate gate;
  private final Border border;
  private final Outcomes outcomes;
  private final Cancellation cancels;
  private final Waits waits;
  private final RunEnd end;
  private final RunHost host;
  private final RunWarnings warnings;

  /** The listeners by the names of their signals, in the order of their calls. */
  private final Map<String, Open> open = new LinkedHashMap<>();

  /**
   * The entries {@code heard:X} that this run has yet to meet, oldest first; null before the first
   * listener.
   */
  private Deque<String> unmet;

  /** The wait during which a listener runs now. */
  private Optional<OpenWait> paused = Optional.empty();

  /** The name of the listener that has failed the handler. */
  private Optional<String> failed = Optional.empty();

  /** Whether that failure has ended a block of {@code uncancellable} early. */
  private boolean hasCutShield;

  public Listeners(
      RunHistory history,
      CallGate gate,
      Border border,
      Outcomes outcomes,
      Cancellation cancels,
      Waits waits,
      RunEnd end,
      Scopes scopes,
      RunHost host,
      RunWarnings warnings) {
    this.host = host;
    this.warnings = warnings;
    this.scopes = scopes;
    this.history = history;
    this.gate = gate;
    this.border = border;
    this.outcomes = outcomes;
    this.cancels = cancels;
    this.waits = waits;
    this.end = end;
  }

  // ---- opening and refusing

  public Listener.Handle add(String name, Supplier<Next> source) {
    if (hasReader(name)) {
      throw end.refuseAndLeave(
          "the handler listens to '%s', which already has a listener or a wait; give each signal one reader at a time"
              .formatted(name));
    } else if (open.size() == MAX_OPEN) {
      throw end.refuseAndLeave(
          "the handler listens to '%s' and %d other names; close some listeners, or let several events share one name"
              .formatted(name, MAX_OPEN));
    }
    if (unmet == null) {
      unmet =
          history.names((it, entry) -> EntryKind.HEARD.matches(it)).stream()
              .sorted(Comparator.comparingInt(history::positionOf))
              .collect(Collectors.toCollection(ArrayDeque::new));
    }
    Open listener = new Open(source, cancels.isShielded());
    open.put(name, listener);
    return () -> {
      end.checkGoesOn(); // to close a listener is no clean-up that the gate could turn away
      gate.quietRun(() -> open.remove(name, listener));
    };
  }

  private boolean hasReader(String name) {
    return open.containsKey(name)
        || paused.stream().flatMap(it -> namesIn(it.outcomes())).anyMatch(name::equals);
  }

  private static Stream<String> namesIn(List<Awaitable> awaited) {
    return awaited.stream()
        .flatMap(it ->
            it instanceof Awaitable.Signal signal && !signal.isTaken()
                ? Stream.of(signal.name())
                : Stream.empty());
  }

  /** Refuses a wait for a signal that a listener or the paused wait gets. */
  void checkNoneListensTo(List<Awaitable> awaited) {
    Optional<String> name =
        (open.isEmpty() && paused.isEmpty()) || scopes.isInUndo()
            ? Optional.empty()
            : namesIn(awaited).filter(this::hasReader).findFirst();
    if (name.isPresent()) {
      throw end.refuseAndLeave(
          "the handler waits for '%s', which has a listener or another wait; give each signal one reader at a time, or wait with until()"
              .formatted(name.get()));
    }
  }

  // ---- hearing

  boolean mayRunAt(OpenWait wait) {
    return !open.isEmpty()
        && wait.hasPlace()
        && scopes.current().hears()
        && (!cancels.isSeen() || cancels.isShielded());
  }

  /** Returns the next signals of the open listeners. */
  public List<Awaitable> signals() {
    return open.values().stream().<Awaitable>map(it -> it.next.signal()).toList();
  }

  /**
   * Calls the next listener that an earlier run has called at this wait. Returns false if there is
   * none.
   */
  boolean replayOne(OpenWait wait) {
    if (!mayRunAt(wait) || unmet.isEmpty()) {
      return false;
    }
    RunHistory.Entry heard = history.find(unmet.getFirst()).orElseThrow();
    String signal = EntryKind.HEARD.subjectOf(unmet.getFirst());
    Open listener = open.get(EntryNames.signalOf(signal));
    // A cancelled wait can be repeated under the same name.
    boolean isBehindCancel =
        !cancels.isSeen()
            && history
                .find(EntryKind.CANCELLED)
                .filter(it -> it.position() < heard.position())
                .isPresent();
    boolean isUnshielded = heard.value().asUtf8().equals(wait.call() + UNSHIELDED);
    if (isBehindCancel
        || !(isUnshielded || heard.value().asUtf8().equals(wait.call()))
        || listener == null
        || !listener.next.signal().entry().equals(signal)) {
      return false;
    }
    history.replayCall(unmet.removeFirst());
    call(listener, wait, isUnshielded);
    return true;
  }

  /**
   * Calls the listener of the oldest new signal before a position. Returns false if there is none.
   */
  boolean hearOne(OpenWait wait, int before) throws InterruptedException {
    while (true) {
      Open oldest =
          open.values().stream().min(Comparator.comparingInt(this::positionOf)).orElseThrow();
      if (positionOf(oldest) >= before) {
        return false;
      }
      waits.forgetNote();
      if (!border.marks.setAsideIfUnfit(oldest.next.signal())) {
        String signal = oldest.next.signal().entry();
        border.enter(() -> "hears '%s'".formatted(signal));
        boolean isUnshielded = leavesShield(oldest);
        history.store(
            EntryKind.HEARD.entry(signal),
            Bytes.utf8(wait.call() + (isUnshielded ? UNSHIELDED : "")));
        call(oldest, wait, isUnshielded);
        return true;
      }
    }
  }

  /**
   * The shield of a wait covers only a listener that was opened in one, and the signals after a
   * cancel.
   */
  private boolean leavesShield(Open listener) {
    return cancels.isShielded()
        && !listener.isShielded
        && (!cancels.hasCancel()
            || positionOf(listener) < history.positionOf(EntryKind.CANCEL.entry()))
        && Behaviour.LISTENER_SCOPES.isAt(host.level());
  }

  /** Warns if the failure of a listener has kept the main flow from calls that it had to make. */
  public void warnOfSkippedCleanup() {
    if (failed.isPresent() && (hasCutShield || gate.hasTurnedAway())) {
      warnings.add(
          "a listener of '%s' has failed, so the handler's clean-up has not run; catch the failure inside the listener, or give the work an undo"
              .formatted(failed.get()));
    }
  }

  private int positionOf(Open listener) {
    return outcomes.positionOf(listener.next.signal()).orElse(Integer.MAX_VALUE);
  }

  private void call(Open listener, OpenWait wait, boolean isUnshielded) {
    Next heard = listener.next;
    heard.signal().take();
    listener.next = listener.source.get();
    Bytes value = history.find(heard.signal().entry()).orElseThrow().value();
    paused = Optional.of(wait);
    gate.lend();
    try {
      scopes.runIn(scopes.current().forListener(isUnshielded), () -> heard.code().hear(value));
    } catch (Throwable failure) {
      end.checkGoesOn();
      if (!cancels.isThrownBy(failure)) {
        failed = Optional.of(heard.signal().name());
        hasCutShield = cancels.isShielded();
        throw end.fail(StoredFailures.unwrap(failure));
      }
    } finally {
      paused = Optional.empty();
    }
    gate.reclaim();
  }
}
