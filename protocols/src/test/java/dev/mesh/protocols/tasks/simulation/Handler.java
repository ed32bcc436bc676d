package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * One run of a {@link Plan}, at a peer or at a program outside the mesh. Like a real handler, it
 * skips what its history has, and begins a step only when all earlier commands are stored.
 */
final class Handler {
  static final String SIGNAL = "go";

  /** The character that pads results, so that their copies can be found on a disk. */
  static final char RESULT_PADDING = '~';

  /** More children than this in one action are a fan-out. */
  private static final int FEW_CHILDREN = 3;

  /** The worker around a run. */
  interface Host {
    /** Reports commands. The host calls {@link Handler#stored} or {@link Handler#stop} later. */
    void store(List<StepCommand> commands);

    void progress(String note);

    void ended(Result result);

    /** Says that nothing of a stopped run works any more. */
    void left();
  }

  private final World world;
  private final SeededRandom draws;
  private final SimulatedPeer peer;
  private final Host host;
  private final AwardedTask received;
  private final ModelTask.Award award;
  private final Plan plan;
  private final List<Plan.Action> actions;
  private final Map<String, Bytes> history = new LinkedHashMap<>();
  private final List<Bytes> asStored = new ArrayList<>();

  /** The things that this run does once, although they leave no entry. */
  private final Set<String> done = new HashSet<>();

  private List<StepCommand> unstored = new ArrayList<>();
  private final List<HistoryEntry> entriesRead = new ArrayList<>();
  private Optional<Caches.Copy> copy = Optional.empty();
  private int position;
  private int signalsTaken;
  private int chunks;
  private boolean hasBegunStep;
  private boolean isBlocked;
  private boolean isOver;

  Handler(World world, SimulatedPeer peer, AwardedTask received, Host host) {
    this.world = world;
    this.draws = world.draws;
    this.peer = peer;
    this.host = host;
    this.received = received;
    this.award = world.ledgerOf(received.id()).checks.awardOf(received);
    this.plan = award.task.plan;
    this.actions = isCleanup() ? List.of(new Plan.Action(Plan.Verb.STEP, 0)) : plan.actions;
  }

  static String signalEntry(String name, int number) {
    return EntryKind.SIGNAL.entry() + name + (number == 1 ? "" : ":" + number);
  }

  static boolean isNote(StepCommand command) {
    return command.name().startsWith("note:");
  }

  private boolean isCleanup() {
    return award.task.cleansUpAfter != null;
  }

  void start() {
    assertFalse(award.hasRun, () -> award.task + " runs twice with token " + award.token);
    award.hasRun = true;
    if (award.task.isHeld && !award.worker.isOutside()) {
      award.startedAt = world.trueTime();
    }
    assertEquals(award.generation.payload, received.content().payload());
    world.coverage.addIf(received.isCut(), Coverage.Situation.PAGED_AWARD);
    if (!Caches.isBrief(received)) {
      read(received.history(), received.isCut());
      return;
    }
    world.coverage.add(Coverage.Situation.CACHED_HISTORY);
    copy = Optional.of(world.caches.copyFor(award.worker, received));
    boolean hasLostCopy = award.token % 7 == 0;
    read(
        hasLostCopy ? List.of() : Caches.joined(copy.get(), received),
        hasLostCopy || received.isCut());
  }

  private void read(List<HistoryEntry> page, boolean isCut) {
    page.forEach(step -> history.put(step.name(), world.values.asSent(step.result())));
    page.forEach(step -> asStored.add(step.result()));
    entriesRead.addAll(page);
    if (isCut) {
      world.callers.call(
          peer,
          world.ledgerOf(received.id()),
          number ->
              new WorkerCall.ReadSteps(number, received.id(), received.token(), entriesRead.size()),
          answer -> {
            if (answer instanceof Answer.History it && !isOver) {
              read(it.entries(), it.isCut());
            } else {
              stop();
            }
          });
    } else {
      HistoryChecks.check(world, award, history);
      copy.ifPresent(it -> it.checkStored(history));
      world.values.download(received.id(), received.content().payload(), award::isCurrent);
      asStored.forEach(it -> world.values.download(received.id(), it, award::isCurrent));
      begin();
    }
  }

  private void begin() {
    String worker = award.worker.peer().value();
    if (plan.flaw == Plan.Flaw.UNFIT_CODE
        || (plan.flaw == Plan.Flaw.UNFIT_WORKER && (worker.equals("a") || worker.endsWith("0")))) {
      end(Outcome.WRONG_VERSION, text("other code", 0));
    } else if (world.hasTroubledWorkers() && (worker.equals("a") || worker.endsWith("0"))) {
      end(Outcome.FAILURE, text("the worker is broken", 0));
    } else if (plan.flaw == Plan.Flaw.HANGS && draws.chance(40)) {
      hang();
    } else {
      advance();
    }
  }

  private void hang() {
    host.progress("still busy");
    later(400, this::hang);
  }

  /** Goes on after the ledger has confirmed the commands, which must be committed by now. */
  void stored() {
    assertTrue(isBlocked || isOver, () -> award.task + " gets a confirmation for no report");
    if (isBlocked) {
      for (StepCommand command : unstored) {
        if (isNote(command)) {
          continue;
        }
        Bytes value = ModelTask.storedValueOf(command);
        boolean isStored =
            EntryKind.STATE.matches(command.name())
                ? award.task.published.contains(value)
                : value.equals(award.generation.stored.get(command.entry()));
        assertTrue(isStored, () -> award.task + " is told that " + command.entry() + " is stored");
      }
      isBlocked = false;
      unstored = new ArrayList<>();
      advance();
    }
  }

  /** Interrupts a run whose result is no longer wanted. */
  void stop() {
    if (!isOver) {
      isOver = true;
      isBlocked = false;
      List<StepCommand> marks = new ArrayList<>();
      if (hasBegunStep) {
        marks.add(StepCommand.Store.BEGUN);
      }
      boolean lingers = takesNotes() && draws.chance(40);
      if (lingers && hasBegunStep) {
        marks.add(StepCommand.Store.WORKING);
      }
      if (hasBegunStep && world.ledgerOf(received.id()).isAtLevel3() && draws.chance(30)) {
        marks.add(new StepCommand.Store("note:late:late", HistoryChecks.lateResultOf(award)));
      }
      host.ended(new Result(received.id(), received.token(), 0, Outcome.STEP, Bytes.EMPTY, marks));
      if (takesNotes() && draws.chance(90)) { // a worker of release 0.3 does not say this
        peer.later(lingers ? draws.below(1_000) : 0, host::left);
      }
    }
  }

  private void later(long millis, Runnable next) {
    peer.later(
        millis,
        () -> {
          if (!isOver) {
            next.run();
          }
        });
  }

  private void advance() {
    for (; position < actions.size(); position++) {
      if (!perform(actions.get(position))) {
        return;
      }
    }
    later(plan.runMillis, this::finish);
  }

  /** Returns whether the action is done. Otherwise the run has ended, or goes on later. */
  private boolean perform(Plan.Action action) {
    int amount = action.amount();
    String name = (isCleanup() ? "undo" : "s") + position;
    return switch (action.verb()) {
      case STEP -> steps(name, 1, amount);
      case PARALLEL_STEPS -> steps(name, amount, plan.resultBytes / 2);
      case RETRIED_STEP -> retriedStep(name, amount);
      case SLEEP -> sleep(EntryKind.SLEEP.entry() + (position + 1), amount, "");
      case PUBLISH -> publish(amount);
      case EMIT -> emitOutsideSteps(amount);
      case TAG -> tag();
      case TAKE_SIGNAL -> takeSignal(name, amount);
      case START_CHILDREN -> !startChildren(name, amount, false).isEmpty();
      case RUN_CHILDREN -> awaitChildren(startChildren(name, amount, true));
    };
  }

  private boolean steps(String name, int count, int bytes) {
    List<String> missing =
        IntStream.range(0, count)
            .mapToObj(i -> name + "-" + i)
            .filter(it -> !history.containsKey(it))
            .toList();
    if (missing.isEmpty()) {
      return true;
    } else if (!unstored.isEmpty()) {
      flush();
      return false;
    }
    assertFalse(
        award.isCurrent() && missing.stream().anyMatch(award.generation.stored::containsKey),
        () -> award.task + " runs a stored step again: " + missing);
    hasBegunStep = true;
    if (plan.streams && done.add(name) && draws.chance(70)) {
      missing.forEach(it -> emit(it, 1 + draws.below(2)));
      flush();
      return false;
    }
    later(
        draws.below(20),
        () -> {
          missing.forEach(this::mayMark);
          missing.forEach(it -> emit(it, plan.streams ? draws.below(3) : 0));
          missing.forEach(it -> store(it, world.values.inlineOrLarge(text(it, bytes))));
          advance();
        });
    return false;
  }

  /** Runs a step that fails once, after it has emitted some text. */
  private boolean retriedStep(String name, int pauseMillis) {
    String pause = EntryKind.RETRY.entry() + name + "-0:1";
    if (plan.streams && !history.containsKey(EntryKind.START.entry(pause))) {
      emit(name + "-0", draws.below(3));
    }
    return sleep(pause, pauseMillis, "the step has failed once") && steps(name, 1, 0);
  }

  private void emit(String step, int count) {
    if (count > 0 && chunks == 0) {
      note("", Bytes.EMPTY); // as a library does before its first step
    }
    for (int left = count; left > 0; left--) {
      chunks++;
      note("chunk:" + chunks + ":" + step, Bytes.utf8(award.token + "/" + chunks));
    }
  }

  private boolean emitOutsideSteps(int count) {
    emit("", count);
    emit("loser", draws.below(2)); // a step that never gets its result
    return true;
  }

  private boolean tag() {
    note("tag:" + draws.pick(Specs.TAG_NAMES), Bytes.utf8(draws.pick(Specs.TAG_VALUES)));
    return true;
  }

  /** Publishes twice in a row, so that two reports end in the same entry. */
  private boolean publish(int bytes) {
    for (String mark : List.of("published " + position, "published again " + position)) {
      if (done.add(mark)) {
        unstored.add(new StepCommand.Store(EntryKind.STATE.entry(), text(mark, bytes)));
        flush();
        return false;
      }
    }
    return true;
  }

  private boolean sleep(String timer, int millis, String note) {
    start(new StepCommand.StartTimer(timer, millis, note));
    return history.containsKey(timer) || await(List.of(timer));
  }

  private boolean takeSignal(String name, int timeoutMillis) {
    String signal = signalEntry(SIGNAL, signalsTaken + 1);
    if (timeoutMillis > 0) {
      String timer = EntryKind.TIMER.entry(name);
      start(new StepCommand.StartTimer(timer, timeoutMillis, ""));
      if (!history.containsKey(signal) && !history.containsKey(timer)) {
        return await(List.of(signal, timer));
      }
      store(EntryKind.FIRST.entry(name), Bytes.utf8(history.containsKey(signal) ? signal : timer));
      if (history.get(EntryKind.FIRST.entry(name)).asUtf8().equals(timer)) {
        return true;
      }
    } else if (!history.containsKey(signal)) {
      return await(List.of(signal));
    }
    signalsTaken++;
    store(EntryKind.TAKEN.entry(signal), Bytes.EMPTY);
    if (plan.replies && (plan.number + position) % 5 > 0) {
      store(EntryKind.REPLY.entry(signal), text("reply to " + signal, 0));
    }
    return true;
  }

  /** Starts the children that the history lacks, and returns the entries of all. */
  private List<String> startChildren(String name, int count, boolean isAwaited) {
    List<String> entries = new ArrayList<>();
    Optional<String> sibling = Optional.empty();
    for (int i = 0; i < count; i++) {
      String suffix = count == 1 ? "" + (position + 1) : name + "-" + i;
      String entry = (count == 1 ? EntryKind.RUN.entry() : EntryKind.CHILD.entry()) + suffix;
      if (!history.containsKey(EntryKind.START.entry(entry))) {
        mayMark(entry);
        Optional<String> awaitable = sibling.filter(any -> isAwaited || !plan.isUnderKey);
        start(child(entry, world.plans.child(plan, awaitable, isAwaited, count > FEW_CHILDREN)));
      }
      entries.add(entry);
      sibling = Optional.of(received.id() + ":" + suffix);
    }
    return entries;
  }

  private StepCommand child(String entry, Plan child) {
    String check = Requirement.kindOf(child.spec.requirement()) + "/0123456789abcdef";
    if (draws.chance(5)) {
      return new StepCommand.RefuseChild(entry, check, "its payload is too large");
    }
    Optional<TaskContent> notification =
        draws.chance(10) ? Optional.of(world.plans.notification(plan).content()) : Optional.empty();
    return new StepCommand.StartChild(
        entry, check, child.isDetached, child.content(), notification);
  }

  private boolean awaitChildren(List<String> entries) {
    List<String> without = entries.stream().filter(it -> !history.containsKey(it)).toList();
    List<String> open = without.stream().filter(it -> !hasFailed(it)).toList();
    if (!open.isEmpty()) {
      return await(open.subList(Math.max(0, open.size() - 2), open.size()));
    } else if (!without.isEmpty() && !plan.catchesFailures) {
      end(Outcome.FAILURE, text("a child has failed", 0));
      return false;
    }
    without.forEach(it -> store(EntryKind.FAILED.entry(it), Bytes.utf8("caught")));
    return true;
  }

  private boolean hasFailed(String child) {
    return history.containsKey(EntryKind.FAILED.entry(child))
        || !history.getOrDefault(EntryKind.ENDED.entry(child), Bytes.EMPTY).isEmpty();
  }

  private void finish() {
    if (isCleanup() && !mayMissCancel()) {
      store(EntryKind.CANCELLED.entry(), Bytes.EMPTY);
    }
    setKeyState();
    if (isCleanup() && plan.key.isPresent() && world.scenario.isOfLevel3() && draws.chance(50)) {
      note("counts", Bytes.utf8(award.token % 3 == 0 ? "early" : ""));
    }
    if (plan.flaw == Plan.Flaw.FAILS_SOMETIMES && draws.chance(60)) {
      end(Outcome.FAILURE, text("bad luck", 0));
    } else if (plan.flaw == Plan.Flaw.FAILS_PERMANENTLY_ONCE && award.task.endings.isEmpty()) {
      end(Outcome.PERMANENT_FAILURE, text("no use", 0));
    } else if (award.generation.number < plan.continuations && !isCleanup()) {
      List<String> taken =
          signalsTaken == 0 ? List.of() : List.of(signalEntry(SIGNAL, signalsTaken));
      end(
          Outcome.CONTINUED,
          new Continuation(
                  world.values.inlineOrLarge(plan.payload(award.generation.number + 1)), taken)
              .toBytes());
    } else {
      String padding = String.valueOf(RESULT_PADDING).repeat(plan.resultBytes);
      Bytes result = Bytes.utf8(plan.number + "@" + award.token + padding);
      runBatch();
      end(Outcome.SUCCESS, world.values.inlineOrLarge(result));
    }
  }

  /**
   * Returns whether a clean-up reaches the end of its code without a call that meets the cancel.
   */
  private boolean mayMissCancel() {
    return plan.key.isEmpty() || (plan.number + award.token) % 2 == 0;
  }

  private void runBatch() {
    Bytes state = history.get("key:");
    for (StepCommand command : unstored) {
      state = command.name().equals("note:key") ? ((StepCommand.Store) command).value() : state;
    }
    if (state != null) {
      unstored.addAll(world.batches.run(received, state));
    }
  }

  /** Sets the next state of the key. Runs whose state must not count send one, too. */
  private void setKeyState() {
    if (plan.key.isPresent() && draws.chance(80)) {
      note("key", draws.chance(5) ? Bytes.EMPTY : text("state", plan.resultBytes));
    }
  }

  // ---- commands

  /** Returns a value that no other run has. */
  private Bytes text(String what, int paddingBytes) {
    return Bytes.utf8(what + " @" + award.token + ".".repeat(paddingBytes));
  }

  private void note(String name, Bytes value) {
    unstored.add(new StepCommand.Store("note:" + name, value));
  }

  /** Marks some calls as those inside {@code uncancellable}. */
  private void mayMark(String call) {
    if ((plan.number + position) % 4 == 0 && world.ledgerOf(received.id()).isAtLevel3()) {
      note("uncancellable", Bytes.utf8(call));
    }
  }

  private void store(String name, Bytes value) {
    if (history.putIfAbsent(name, value) == null) {
      unstored.add(new StepCommand.Store(name, value));
    }
  }

  private void start(StepCommand command) {
    if (history.putIfAbsent(command.entry(), Bytes.EMPTY) == null) {
      unstored.add(command);
    }
  }

  private boolean takesNotes() {
    return world.ledgerOf(received.id()).isAtLevel2();
  }

  /** Adds notes, which must need no room and must change no other entry. */
  private void drawNotes() {
    if (takesNotes() && draws.chance(50)) {
      String padding = "x".repeat(draws.below(2) * 2_000);
      note("", Bytes.utf8("start:s" + position + padding));
      note("types", text("types", 0));
    }
  }

  private void flush() {
    drawNotes();
    isBlocked = true;
    Result report = report(Outcome.STEP, Bytes.EMPTY);
    upload(
        report,
        () -> {
          if (!isOver) {
            host.store(report.commands());
          }
        });
  }

  /** Ends the run with a wait. Returns false, because the action is not done. */
  private boolean await(List<String> entries) {
    setKeyState();
    if (world.ledgerOf(received.id()).isAtLevel3() && (plan.number + award.token) % 5 > 0) {
      unstored.add(world.caches.put(award.worker, received, entriesRead, unstored));
    }
    end(Outcome.SUSPENDED, Wait.forAny(entries).toBytes());
    return false;
  }

  private void end(Outcome outcome, Bytes output) {
    isOver = true;
    Result report = report(outcome, output);
    upload(report, () -> host.ended(report));
  }

  private void upload(Result report, Runnable then) {
    world.values.upload(peer, received.id(), award.task.kind, Values.in(report), then);
  }

  private Result report(Outcome outcome, Bytes output) {
    world.coverage.add(outcome);
    award.report =
        new Result(received.id(), received.token(), 0, outcome, output, List.copyOf(unstored));
    return award.report;
  }
}
