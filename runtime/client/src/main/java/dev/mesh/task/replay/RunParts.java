package dev.mesh.task.replay;

import dev.mesh.json.merge.IdentityMatcher;
import dev.mesh.json.merge.PartMatcher;
import dev.mesh.release05.CleanupCancels;
import dev.mesh.release05.Cleanups;
import dev.mesh.release05.Namesakes;
import dev.mesh.release05.OlderTasks;
import dev.mesh.release05.Origins;
import dev.mesh.release05.Repeats;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.replay.calls.CallChecks;
import dev.mesh.task.replay.calls.Calls;
import dev.mesh.task.replay.calls.Checkpoints;
import dev.mesh.task.replay.calls.ChildCalls;
import dev.mesh.task.replay.calls.ChildMessages;
import dev.mesh.task.replay.calls.Handles;
import dev.mesh.task.replay.calls.InterceptedRun;
import dev.mesh.task.replay.calls.KeyState;
import dev.mesh.task.replay.calls.MailboxCalls;
import dev.mesh.task.replay.calls.OutputCalls;
import dev.mesh.task.replay.calls.PayloadCalls;
import dev.mesh.task.replay.calls.ReturnedWork;
import dev.mesh.task.replay.calls.RunValues;
import dev.mesh.task.replay.calls.StepCalls;
import dev.mesh.task.replay.calls.StoredDefaults;
import dev.mesh.task.replay.calls.UndoCalls;
import dev.mesh.task.replay.calls.WaitCalls;
import dev.mesh.task.replay.ending.EndingParts;
import dev.mesh.task.replay.ending.Endings;
import dev.mesh.task.replay.ending.ExactEndings;
import dev.mesh.task.replay.ending.RunReport;
import dev.mesh.task.replay.flow.Border;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.CallNaming;
import dev.mesh.task.replay.flow.CallObserver;
import dev.mesh.task.replay.flow.CancelRules;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.flow.ExactCancels;
import dev.mesh.task.replay.flow.ExactNaming;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.Listeners;
import dev.mesh.task.replay.flow.Notices;
import dev.mesh.task.replay.flow.Outcomes;
import dev.mesh.task.replay.flow.ReadTypes;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.flow.Scopes;
import dev.mesh.task.replay.flow.Settling;
import dev.mesh.task.replay.flow.SingleEntry;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.flow.StepTries;
import dev.mesh.task.replay.flow.Undos;
import dev.mesh.task.replay.flow.WaitLoop;
import dev.mesh.task.replay.flow.Waits;
import dev.mesh.task.replay.history.ChildChecks;
import dev.mesh.task.replay.history.FailureLog;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunMode;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.steps.Vote;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.task.usercode.ThreadContext;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The parts of one run, put together. No other class of the engine knows {@code release05}, and an
 * exact run never loads it.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>which entries each call has: {@link StepCalls}, {@link WaitCalls}, {@link ChildCalls},
 *       {@link OutputCalls}, {@link UndoCalls}; the state of a key: {@link KeyState}, {@link
 *       KeyBatch};
 *   <li>the name of each call: {@link CallNames}, with {@link ExactNaming} or {@link Namesakes};
 *   <li>typed values: {@link RunValues}, with {@link PayloadCalls}, {@link StoredDefaults} and
 *       {@link RunWarnings};
 *   <li>large values: {@link ValueTransfers}, with {@link RunRoom};
 *   <li>the mode of the run: {@link RunMode}, with {@link HandlerRules};
 *   <li>the context of the main flow, a listener or an undo: {@link Scopes};
 *   <li>changed code and outcomes: {@link Flow}, with {@link Border}, {@link ChildChecks} and
 *       {@link ReadTypes};
 *   <li>waits and notes: {@link Waits}, with {@link ParkedWait}; cancels: {@link Cancellation},
 *       with {@link ExactCancels};
 *   <li>listeners and requests: {@link MailboxCalls}, with {@link Listeners} and {@link WaitLoop};
 *       signals that do not fit: {@code UnstoredMarks};
 *   <li>when a request leaves: {@link UnsentRequests};
 *   <li>parallel steps and their retries: {@link StepRunner}, with {@code UnseenFailures} and
 *       {@code StepTries};
 *   <li>the handler's threads: {@link RunThreads}; its futures: {@link ReturnedWork};
 *   <li>retries of the application's own: {@link SingleEntry} or {@link Repeats};
 *   <li>failures that the handler catches: {@link StoredFailures};
 *   <li>interceptors: {@link InterceptedRun};
 *   <li>how an exact task ends: {@link ExactEndings}, with {@link Settling}, {@code LostTries} and
 *       {@link Undos}; a cancel or a stopping worker during a run: {@link Notices};
 *   <li>how the run ends: {@link RunReport}, with {@link FailureLog} and {@code TryTally}.
 * </ul>
 */
final class RunParts {
  /** The kinds behind votes and winners, at peers and in the test kit. */
  private static final Set<String> KINDS_OF_CALLS =
      Set.of(Vote.KIND, "test-kit.vote", BuiltInKinds.WINNER);

  final RunHost host;
  final RunEnd end = new RunEnd();
  final UnsentRequests unsent;
  final RunHistory history;
  final ValueTransfers values;
  final StoredFailures failures;
  final StepRunner steps;
  final Cancellation cancels;
  final RunWarnings warnings;
  final StoredDefaults defaults;
  final PayloadCalls payloads;

  final Notices notices;
  final Flow flow;
  final CallGate gate;
  final CallChecks checks;
  final KeyState keyState;
  final StepCalls stepCalls;
  final UndoCalls undoCalls;
  final WaitCalls waitCalls;
  final MailboxCalls mailboxCalls;
  final ChildCalls childCalls;
  final OutputCalls outputCalls;
  final RunReport report;
  final Scopes scopes;
  final StartedCalls started;
  final RunThreads threads;

  final ReturnedWork returned;
  final InterceptedRun intercepted;

  /** The latest award of the task. */
  volatile RunInput task;

  volatile HandlerRules rules = HandlerRules.UNTYPED;

  /** The parts that depend on the rules. */
  private record Plugins(CallNaming naming, CallObserver observer) {}

  /** The ways in which a run of one mode is cancelled and ends. */
  private record Ends(CancelRules cancels, Endings endings) {}

  private final CallNames names;
  private final WaitLoop loop;
  private final EndingParts endingParts;

  /** Null until the first use under the present rules. */
  private volatile Ends ends;

  /** Null until the first use, at which the rules are known. */
  private Plugins plugins;

  RunParts(RunInput task, RunHost host, Parking parking, Supplier<String> id) {
    this.task = task;
    this.host = host;
    Supplier<HandlerRules> present = () -> rules;

    unsent = new UnsentRequests(host);
    history = new RunHistory(task.history(), host, unsent);
    values = new ValueTransfers(host, host::room, end::workerFailed);
    warnings = new RunWarnings(task.kind(), host, unsent, present);
    failures = new StoredFailures(end, host, present, warnings);
    FailureLog log = new FailureLog(host, history, unsent, present);
    ThreadContext context = new ThreadContext(task.id(), task.kind(), warnings::add);
    scopes = new Scopes(context, end);
    threads = new RunThreads(end, warnings, context);
    steps =
        new StepRunner(
            history,
            unsent,
            host,
            failures,
            end,
            values,
            log,
            threads,
            new StepTries(end, host, warnings, task.facts().seed()),
            present);
    notices = new Notices(history, steps, present);
    started = new StartedCalls(history);
    intercepted =
        new InterceptedRun(() -> this.task, id, scopes, host.interceptors(), steps.sources, end);
    cancels = new Cancellation(history, steps, end, () -> ends().cancels(), scopes);
    ReadTypes types = new ReadTypes(history);
    Supplier<CallNaming> naming = () -> plugins().naming();
    Waits waits =
        new Waits(
            task,
            host,
            history,
            unsent,
            steps,
            end,
            cancels,
            notices,
            types,
            naming,
            warnings,
            new ParkedWait(this, parking)::park);
    Outcomes outcomes = new Outcomes(history, cancels);
    Settling settling = new Settling(history, steps, started, waits, end, warnings, scopes);
    Border border = new Border(history, steps, end, failures, cancels, waits, notices, outcomes);
    gate = new CallGate(end, history, steps, failures, host);
    Listeners listeners =
        new Listeners(history, gate, border, outcomes, cancels, waits, end, scopes, host, warnings);
    loop =
        new WaitLoop(history, listeners, outcomes, cancels, border, waits, notices, end, present);
    flow =
        new Flow(
            history, steps, end, failures, cancels, waits, loop, border, outcomes, started, host,
            scopes, present);
    checks = new CallChecks(task, host, values, end, present);
    defaults =
        new StoredDefaults(history, host, gate, values, warnings, threads::isOnHandlerThread);
    RunValues typed = new RunValues(host, warnings, defaults, present);
    keyState = new KeyState(history, gate, typed, end, cancels, this::newMatcher);
    names = new CallNames(end, present, naming, scopes);
    Undos undos = new Undos(history, gate, flow, started, scopes, end);
    ChildMessages messages =
        new ChildMessages(gate, flow, names, checks, typed, started, steps, end);
    Handles handles =
        new Handles(host, gate, flow, border.marks, types, values, typed, messages, end, present);
    Calls calls = new Calls(gate, names, checks, handles, typed, flow, undos, scopes, end, host);
    payloads = new PayloadCalls(task, host, calls, types, values, present);
    Supplier<CallObserver> observer = this::observer;
    returned =
        new ReturnedWork(
            end,
            gate,
            threads,
            steps,
            observer,
            warnings,
            () -> rules.followsRelease04(host),
            () -> rules.isExact());
    stepCalls =
        new StepCalls(
            calls,
            steps,
            new Checkpoints(history, unsent, host, calls, present, warnings),
            cancels,
            present,
            intercepted::wrapStep,
            returned,
            observer);
    undoCalls = new UndoCalls(calls, history, border);
    waitCalls = new WaitCalls(calls, history);
    mailboxCalls = new MailboxCalls(calls, waitCalls, history, listeners, loop);
    childCalls =
        new ChildCalls(
            calls, history, cancels, values, new ChildChecks(history, host, end), intercepted);
    outputCalls =
        new OutputCalls(calls, history, unsent, steps.sources, threads::isOnHandlerThread);
    report =
        new RunReport(
            () -> this.task,
            host,
            calls,
            history,
            unsent,
            steps,
            failures,
            border,
            waits,
            started,
            log,
            present,
            this::endings);
    endingParts =
        new EndingParts(
            history,
            end,
            gate,
            flow,
            border,
            outcomes,
            cancels,
            scopes.main,
            names,
            steps,
            started,
            settling,
            undos,
            threads,
            intercepted,
            failures,
            keyState,
            report,
            listeners,
            host);
  }

  /** Switches to the rules of a typed kind, before the handler's first call. */
  void follow(HandlerRules typed) {
    rules = typed;
    ends = null;
    if (typed.isExact()) {
      history.makeExact();
    }
    plugins().naming().load();
  }

  Endings endings() {
    return ends().endings();
  }

  private synchronized Ends ends() {
    if (ends == null) {
      ends =
          switch (rules.mode()) {
            case EXACT -> exactEnds(endingParts);
            case UNTYPED, TYPED ->
                olderEnds(new Cleanups(endingParts, loop, host, warnings, rules));
            case OLDER_TASK -> olderEnds(new OlderTasks(endingParts, loop, host, warnings, rules));
          };
    }
    return ends;
  }

  private Ends exactEnds(EndingParts it) {
    return new Ends(
        new ExactCancels(history, it.border(), it.settling(), it.outcomes(), it.started(), end),
        new ExactEndings(it));
  }

  private Ends olderEnds(Endings endings) {
    return new Ends(new CleanupCancels(history, endingParts.border(), rules.mode()), endings);
  }

  private PartMatcher newMatcher() {
    return rules.isExact() ? new IdentityMatcher() : Origins::match;
  }

  CallObserver observer() {
    return plugins().observer();
  }

  private synchronized Plugins plugins() {
    if (plugins == null) {
      plugins =
          rules.isExact() || isCallOfMesh()
              ? new Plugins(new ExactNaming(), new SingleEntry(names, end, warnings))
              : guessesOfRelease05();
    }
    return plugins;
  }

  /** Returns whether the mesh runs this task for a call of a parent, which may be exact. */
  private boolean isCallOfMesh() {
    return rules.mode() == RunMode.UNTYPED && KINDS_OF_CALLS.contains(task.kind());
  }

  private Plugins guessesOfRelease05() {
    Namesakes namesakes = new Namesakes(history, host, end, () -> rules, warnings);
    return new Plugins(
        namesakes,
        new Repeats(history, steps, failures, names, namesakes, host, () -> rules, end, warnings));
  }

  void awaitRoom() {
    try {
      if (host.room().isPresent()) {
        host.room().get().begin();
      }
    } catch (InterruptedException e) {
      throw end.workerFailed("wait for room in the heap", e);
    }
  }
}
