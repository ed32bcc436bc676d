package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.mail.Office.DESK;
import static dev.mesh.testkit.mail.Office.TICK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.ledger.ListCursor;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.testkit.mail.Office;
import dev.mesh.testkit.mail.Register;
import dev.mesh.testkit.mail.Senders;
import dev.mesh.testkit.mail.Shift;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Runs one random {@link Shift} on the real ledger and the real engine. A letter or a fault can
 * come before and after each effect and each report, and during waits.
 */
final class MailPlay extends KillingLedger implements Office.Faults {
  private static final String GLITCH = "a glitch";
  private static final int MAX_CANCELS = 50;

  private enum Fault {
    CANCEL,
    KILL,
    STOP,
    NEW_LEADER,
    RETRY,
    REPEAT,
    REDELIVER,
    DEPLOY
  }

  final Register register = new Register();
  final Senders senders;

  private final WorkflowKit kit = new WorkflowKit(this, false, 1_000_000);
  private final Office office = new Office(register, this);
  private final List<RunCache> caches = new ArrayList<>();
  private final Set<String> stored = new HashSet<>();
  private final SplittableRandom random;
  private final Shift shift;
  private final int keptRuns;
  private final int pointsPerFault;
  private final int pointsPerLetter;

  /** A dry replay would report each glitch between calls, so a seed has only one of the two. */
  private final boolean hasDryReplays;

  private int faultsLeft;
  private int reports;
  private boolean isKnownAsExact;
  private boolean isDisturbing;

  MailPlay(long seed) {
    random = new SplittableRandom(seed);
    shift = Shift.draw(random);
    senders = new Senders(new KitDoor(kit, this), register, random, shift, this::desks);
    keptRuns = random.nextInt(3) == 0 ? 10 : 0;
    pointsPerFault = 2 + random.nextInt(15);
    pointsPerLetter = 2 + random.nextInt(10);
    hasDryReplays = random.nextInt(3) == 0;
    faultsLeft = random.nextInt(14);
  }

  void play() {
    kit.checks(hasDryReplays);
    startWorker();
    office.deploy(kit.workflows(), Integer.class, keptRuns);
    kit.workflows().start(Office.CLERK.task(shift).id(DESK).header("user", "founder"));
    try {
      for (int rounds = random.nextInt(16); rounds > 0; rounds--) {
        for (int letters = random.nextInt(3); letters > 0; letters--) {
          senders.send(isKnownAsExact);
        }
        point();
        kit.runFor(TICK.multipliedBy(random.nextInt(3)));
        senders.collectAnswers(this::replyTo, false);
      }
      runUntilIdle();
      for (int cancels = 0; state().kinds().openTasks() > 0; cancels++) {
        assertTrue(cancels < MAX_CANCELS, "the tasks do not end");
        senders.checkIdle();
        disturb(Fault.CANCEL);
        runUntilIdle();
      }
    } finally {
      caches.forEach(RunCache::close);
    }
    state().checkInvariants();
    senders.collectAnswers(this::replyTo, true);
    senders.audit();
    assertEquals(List.of(), register.breaches());
  }

  /** The kit does not skip the pause of a task that a stopping worker has given back. */
  private void runUntilIdle() {
    for (int before = -1; before < reports; ) {
      before = reports;
      kit.runFor(Duration.ofMinutes(1));
      kit.runUntilIdle();
    }
  }

  /** Returns the present task and the earlier ones. The views of a handle would run due tasks. */
  private List<TaskView> desks() {
    TaskSearch search = TaskSearch.all().kind(Office.CLERK.name());
    ListCall.Filter filter = ListCursor.filter(search, search.limit());
    Answer found = call(number -> new ListCall.FindTasks(number, filter, search.tags(), false));
    return ((Answer.Listed) found).tasks().stream().map(it -> kit.view(it.record().id())).toList();
  }

  private Optional<Bytes> replyTo(String name, String id) {
    return TaskViews.replyIn(
        kit.call(number -> new ContentCall.GetReply(number, DESK, name, id, 0)),
        DESK,
        name,
        id,
        compat());
  }

  @Override
  RunCache workerCache() {
    return caches.get(caches.size() - 1);
  }

  private void startWorker() {
    caches.add(random.nextBoolean() ? new RunCache(0, 1 << 30, 1 << 30) : RunCache.none());
  }

  // ---- the points

  @Override
  public void inStep() {
    point();
    glitchPerhaps(pointsPerFault);
  }

  @Override
  public void betweenCalls() {
    if (!hasDryReplays) {
      glitchPerhaps(2 * pointsPerFault);
    }
  }

  @Override
  Answer answer(Call call) {
    if (!(call instanceof WorkerCall.Finish finish)) {
      return super.answer(call);
    }
    point();
    Answer answer = super.answer(call);
    if (answer instanceof Answer.Refused it) {
      register.require(it.reason() != Answer.Reason.INVALID, "a report is invalid", it);
    } else {
      check(finish.result());
    }
    point();
    return answer;
  }

  /** Any unexpected exception or Error in a run shows as the text of a failure. */
  private void check(Result report) {
    List<String> names = report.commands().stream().map(StepCommand::name).toList();
    register.log("  %s %s %s".formatted(report.id(), report.outcome(), names));
    reports++;
    isKnownAsExact |= names.contains("mesh.exact");
    String text = report.output().asUtf8();
    register.require(report.outcome() != Outcome.WRONG_VERSION, "a wrong version", text);
    register.require(!report.outcome().isFailure() || isDrawn(text), "a run has failed", text);
    stored.addAll(names);
    for (String name : names) {
      register.require(
          stored.contains(name.replace("undone:", "announced:")),
          "a step that never began is undone",
          name);
    }
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.Store it) {
        String value = it.value().asUtf8();
        register.require(
            !it.name().equals("note:warnings") || value.lines().allMatch(register::isEarned),
            "a run warns",
            value);
        register.require(
            !it.name().equals("note:stack") || value.isEmpty() || isDrawn(value),
            "a try has failed",
            value);
      }
    }
  }

  private static boolean isDrawn(String failure) {
    return failure.contains(GLITCH) || failure.contains("given up");
  }

  // ---- the faults

  private boolean isHit(int oneIn) {
    boolean isHit = faultsLeft > 0 && random.nextInt(oneIn) == 0;
    faultsLeft -= isHit ? 1 : 0;
    return isHit;
  }

  private void glitchPerhaps(int oneIn) {
    if (isHit(oneIn)) {
      register.log("GLITCH");
      throw new IllegalStateException(GLITCH);
    }
  }

  private void point() {
    if (isDisturbing) {
      return;
    }
    isDisturbing = true;
    try {
      if (random.nextInt(pointsPerLetter) == 0) {
        senders.send(isKnownAsExact);
      }
      if (isHit(pointsPerFault)) {
        disturb(random.nextInt(5) == 0 ? Fault.KILL : Programs.oneOf(Fault.values(), random));
      }
    } catch (RuntimeException | AssertionError e) {
      register.require(false, "a call has failed", e);
    } finally {
      isDisturbing = false;
    }
  }

  private void disturb(Fault fault) {
    register.log(fault.name());
    try {
      switch (fault) {
        case CANCEL -> kit.cancel(DESK);
        case KILL -> {
          register.hasLostRun |= !state().heldTasks().isEmpty();
          killWorker();
          startWorker();
        }
        case STOP -> {
          kit.worker.handOver();
          startWorker();
        }
        case NEW_LEADER -> changeLeader();
        case RETRY -> kit.retry(DESK);
        case REPEAT -> senders.repeat();
        case REDELIVER -> senders.redeliver();
        case DEPLOY -> {
          office.deploy(kit.workflows(), Long.class, keptRuns);
          startWorker();
          senders.redeliver();
        }
      }
    } catch (TasksException e) {
      register.log("REFUSED " + e.getMessage());
      register.require(fault != Fault.REPEAT, "a repeat is refused", e);
    }
  }
}
