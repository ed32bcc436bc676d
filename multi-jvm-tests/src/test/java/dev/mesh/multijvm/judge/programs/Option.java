package dev.mesh.multijvm.judge.programs;

import static dev.mesh.multijvm.judge.programs.Call.CANCEL_TASK;
import static dev.mesh.multijvm.judge.programs.Call.CHILD;
import static dev.mesh.multijvm.judge.programs.Call.FIRST;
import static dev.mesh.multijvm.judge.programs.Call.LISTEN;
import static dev.mesh.multijvm.judge.programs.Call.LOOP;
import static dev.mesh.multijvm.judge.programs.Call.PROGRAM;
import static dev.mesh.multijvm.judge.programs.Call.REQUEST;
import static dev.mesh.multijvm.judge.programs.Call.SIGNAL;
import static dev.mesh.multijvm.judge.programs.Call.SLEEP;
import static dev.mesh.multijvm.judge.programs.Call.STEP;
import static dev.mesh.multijvm.judge.programs.Call.UNTIL;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The options of nodes, each with its calls and its values. An option without values is a flag. */
@SuppressWarnings("ImmutableEnumChecker") // its collections are immutable
public enum Option implements Word {
  KEEP_ALIVE(Set.of(PROGRAM)),
  /** The kinds have an {@code undoGrace}. */
  GRACE(Set.of(PROGRAM)),
  /** An interceptor sets the tenant, in place of the handler. */
  INTERCEPTED(Set.of(PROGRAM)),
  /** The kit replays after each step, or makes its dry replay. Both rule out deploys. */
  KIT(Set.of(PROGRAM), "replays", "checks"),
  /** Java's kit kills the worker at this point. Each report has a point before it and after it. */
  KILLED_AT(Set.of(PROGRAM), IntStream.range(1, 25).boxed().toArray()),
  /** The operator also retries failed tasks that are not stuck. */
  RETRIED(Set.of(PROGRAM)),
  /** In a kit, the fix takes ten minutes. */
  SLOW_FIX(Set.of(PROGRAM)),

  /** A child without this option has the {@link Policy} of its parent. */
  POLICY(
      Set.of(PROGRAM, CHILD),
      "workflow",
      "workflow",
      "counted",
      "exact",
      "plain",
      "plain",
      "job",
      "job",
      "counted_job"),
  KEYED(Set.of(PROGRAM, CHILD)),
  /** The task has a predecessor. */
  FOLLOWS(Set.of(PROGRAM, CHILD)),
  EXPIRES(Set.of(PROGRAM, CHILD)),
  DETACHED(Set.of(CHILD)),
  OWN_ID(Set.of(CHILD)),
  /** The child books without a step, and is deaf. */
  BARE(Set.of(CHILD)),
  /** At a peer, the child has the dialect with this index. {@code chance} sends it a time. */
  DIALECT(Set.of(CHILD, Call.CHANCE), 0, 1, 2, 3),
  /** The parent sends its child the signal {@code a}. */
  TELLS(Set.of(CHILD)),
  /** Without this option, the handler gets the result, unless the call has lost a race. */
  THEN(Set.of(STEP, CHILD), "leave", "cancel", "give_up", "cancel_and_get"),

  /** The step takes back the call whose undo it is in, or the child has such a step. */
  RELEASES(Set.of()),
  RETRIES(Set.of(STEP, CHILD), 0, 2),
  GUARD(Set.of(STEP), "at_most_once", "at_most_once", "final_failure", "repeatable"),
  TIMEOUT(Set.of(STEP), "try", "heartbeat"),
  /** The step saves a checkpoint, emits text and sends a heartbeat. */
  RESUMES(Set.of(STEP)),
  /** The result is a large value. */
  LARGE(Set.of(STEP)),
  /** The work waits for the partner's answer despite an interrupt. */
  DEAF(Set.of(STEP, CHILD)),
  /** The partner holds the first request for this many ticks. */
  HOLDS(Set.of(STEP, CHILD), 1, 4),
  /** The partner's answer: the first two come once, and an outage lasts until it is mended. */
  FAILS(Set.of(STEP, PROGRAM, CHILD), "busy", "later", "outage", "outage", "refused", "declined"),
  /** The partner fails after the effect. */
  LATE(Set.of(STEP, PROGRAM, CHILD)),

  /** The name of the signal, which other nodes may use, too. */
  ON(Set.of(SIGNAL, REQUEST, LISTEN), "a", "a", "b"),
  /** The duration or the time-out. */
  TICKS(Set.of(SIGNAL, UNTIL, SLEEP, Call.TIMER), 0, 2, 8),
  /** Async Python uses the timers of asyncio. */
  NATIVE(Set.of(SIGNAL, SLEEP)),
  ANSWER(Set.of(REQUEST, LISTEN), "reply", "reply", "reject"),
  /** The handler never closes the listener. */
  STAYS_OPEN(Set.of(LISTEN)),

  /** The turns of a loop, the copies in {@code all}, or the signals that {@code until} awaits. */
  TIMES(Set.of(LOOP, Call.ALL, UNTIL), 0, 2, 2, 3),
  PARALLEL(Set.of(LOOP)),
  /** The handler waits for all branches, and ignores their failures. */
  SETTLED(Set.of(LOOP, Call.BRANCHES)),
  /** If a timer wins, the other calls race again. */
  AGAIN(Set.of(FIRST)),
  /** The handler does not ask a winning step or child for its result. */
  BLIND(Set.of(FIRST)),
  RETHROWS(Set.of(Call.TRY)),
  TEMPORARY(Set.of(Call.THROW)),
  /** The call is aimed at the root, and not at a task that does not exist. */
  AT_ROOT(Set.of(CANCEL_TASK, Call.SIGNAL_TASK)),
  /** The call gets the handle of the latest call with an undo, or of the one before that. */
  HANDLE(Set.of(Call.DROP_UNDOS), 1, 1, 2),
  /** A deploy adds the call, the undo of a step or a child, or a tick of sleep. */
  ADDED(Set.of(Call.VERSION, Call.RETIRE_VERSION, Call.DROP_UNDOS, LISTEN, STEP, CHILD, SLEEP)),
  /** A deploy removes the call. */
  REMOVED(Set.of(Call.DROP_UNDOS)),
  BUG(Set.of(Call.values()), Stream.of(Bug.values()).map(Bug::word).toArray()),

  /** The events at the start, during a wait, or while the partner holds the request. */
  DURING(Set.of(PROGRAM, STEP, CHILD, SIGNAL, REQUEST, UNTIL, SLEEP, LISTEN)),
  /** The events between the partner's effect and its answer. */
  AFTER(Set.of(STEP, PROGRAM, CHILD)),
  /** The events while the first task waits for a fix. */
  UNFIXED(Set.of(PROGRAM)),
  /** The number of signals that each of these events sends. */
  BURST(Set.of());

  final Set<Call> calls;
  final List<Object> choices;

  Option(Set<Call> calls, Object... choices) {
    this.calls = calls;
    this.choices = choices.length == 0 ? List.of(true) : List.of(choices);
  }
}
