package dev.mesh.multijvm.judge.oracle;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Compares the partner's effects and the keys' states with what the handlers were told. */
final class Books {
  private enum Fate {
    STANDS,
    UNDONE,
    /** A race decides, and the handler has not asked how. */
    OPEN
  }

  private final Log log;
  private final Drops drops;
  private final Map<String, List<Log.Effect>> effects;

  Books(Log log) {
    this.log = log;
    drops = new Drops(log);
    effects = log.effects.stream().collect(Collectors.groupingBy(it -> it.order().item()));
  }

  void check() {
    for (Run run : log.lastRuns()) {
      Stage.View task = log.viewsOf(run.task).get(0);
      if (log.terminated.containsKey(run.task)) {
        checkTermination(run, log.terminated.get(run.task));
      } else if (!Excuses.isTerminated(log, run)) {
        run.entriesOf(Call.STEP, Call.CHILD).stream()
            .filter(it -> !it.node().has(Option.RELEASES))
            .forEach(it -> checkCall(run, task, it));
        checkFinally(run, task);
        checkStates(run, task);
      }
    }
    log.orders.forEach(this::checkOrder);
  }

  private List<Log.Effect> effectsOf(String item, boolean isRelease) {
    return effects.getOrDefault(item, List.of()).stream()
        .filter(it -> it.order().isRelease() == isRelease)
        .toList();
  }

  private void checkCall(Run run, Stage.View task, Run.Entry call) {
    String item = call.address();
    String what = call.node().call().word();
    List<Log.Effect> bookings = effectsOf(item, false);
    List<Log.Effect> releases = effectsOf(item, true);
    if (log.isRestarted(item)) {
      log.require(
          bookings.size() - releases.size() <= 1 || Excuses.isRepeatedKnowingly(log, item),
          "a retry repeats an effect",
          item);
      return;
    }
    boolean isCompleted =
        log.lastRun(item).filter(it -> log.viewsOf(it.task).get(0).is("completed")).isPresent();
    boolean hasEffect = isCompleted || (!bookings.isEmpty() && !Excuses.isUnfinishedJob(log, call));
    boolean isWarned = Excuses.isWarnedOf(task, call.node());
    log.require(isOnce(bookings) || isWarned, "an effect happens twice", item);
    log.require(isOnce(releases) || isWarned, "an undo happens twice", item);
    if (!bookings.isEmpty() && !releases.isEmpty()) {
      checkUndo(run, task, call, bookings.get(0), releases.get(0));
    }
    log.require(releases.isEmpty() || !drops.isDropped(run, call), "a dropped undo runs", item);
    Fate fate = fateOf(run, task, call);
    if (fate == Fate.STANDS) {
      log.require(hasEffect, "a " + what + " that stands has no effect", item);
      log.require(releases.isEmpty(), "a " + what + " that stands is undone", item);
    } else if (fate == Fate.UNDONE && hasEffect && hadUndo(run, call) && !log.isWrittenOff(item)) {
      boolean mayStay = isWarned || drops.mayBeDropped(run, call) || Excuses.hasTimedOut(log, call);
      log.require(!releases.isEmpty() || mayStay, "a " + what + " is not undone", item);
    }
  }

  private boolean isOnce(List<Log.Effect> effects) {
    return effects.stream().skip(1).allMatch(it -> Excuses.isRunAgain(log, it.order().address()));
  }

  private void checkUndo(
      Run run, Stage.View task, Run.Entry call, Log.Effect booking, Log.Effect release) {
    Node node = call.node();
    boolean isInOrder = booking.time() < release.time() || Excuses.isWarnedOf(task, node);
    if (node.has(Option.DEAF) || node.has(Option.BARE)) {
      log.require(isInOrder, "an undo overtakes running work", call.address());
    } else {
      log.require(
          isInOrder || !hadUndo(run, call) || Excuses.hasNoGraceLeft(log, task, call),
          "an undo overtakes an interrupted request",
          call.address());
    }
    log.require(
        node.is(Call.CHILD)
            || release.order().undone().path("key").asText().equals(booking.order().key()),
        "an undo gets a wrong key",
        call.address());
  }

  /** An undo that a deploy adds only binds if the call was made with that code. */
  private boolean hadUndo(Run run, Run.Entry call) {
    return log.runs.values().stream()
        .filter(it -> it.frame.equals(run.frame) && it.entries.containsKey(call.address()))
        .allMatch(it -> it.hasUndo(call.node()));
  }

  private Fate fateOf(Run run, Stage.View task, Run.Entry call) {
    String outcome = run.outcome(call.address());
    if (call.node().isIn(Place.UNDO) || call.node().has(Option.DETACHED)) {
      return run.hasResult(call.address()) ? Fate.STANDS : Fate.OPEN;
    }
    for (Run.Entry unwind : run.entriesOf(Call.UNWIND)) {
      if (run.endOfUnwind(unwind) > call.time()) {
        return run.outcome(unwind.address()).equals("ok") ? Fate.UNDONE : Fate.OPEN;
      }
    }
    if (!task.is("completed") && !log.hasContinued(run)) {
      boolean mayHaveContinued = run.entriesOf(Call.CONTINUE_AS_NEW).stream().anyMatch(run::isOpen);
      return mayHaveContinued && !task.is("failed") ? Fate.OPEN : Fate.UNDONE;
    }
    if (run.told.containsKey(call.address() + "irace") && !run.hasResult(call.address())) {
      return Fate.UNDONE;
    } else if (outcome.isEmpty()) {
      return Fate.OPEN;
    }
    boolean isLeftByThrow =
        call.node().nodes(Block.MEANWHILE).stream()
            .anyMatch(it -> run.outcome(call.addressOf(it)).startsWith("!"));
    if (run.entriesOf(Call.CONTINUE_AS_NEW).stream().anyMatch(it -> !run.isOpen(it))
        && !run.hasResult(call.address())) {
      return Fate.OPEN; // that call has thrown the failure of some started call
    }
    boolean hasFailed = outcome.startsWith("!") && !isLeftByThrow;
    return hasFailed || outcome.equals("lost") ? Fate.UNDONE : Fate.STANDS;
  }

  private void checkOrder(Log.Order order) {
    String item = order.item();
    Node node = log.node(order.address());
    Run.Entry own = order.run().entries.get(order.address());
    if (own != null) {
      log.require(own.tenant().equals(order.tenant()), "a step has another tenant", item);
    }
    if (order.isRelease()) {
      JsonNode undone = order.undone();
      boolean hasTenant = undone.path("tenant").asText().equals(order.tenant());
      boolean hasResult = undone.path("result").asText().matches("(" + item + "(/.*)?)?");
      log.require(hasTenant, "an undo has another tenant", item + ": " + order.tenant());
      log.require(hasResult, "an undo gets a wrong result", undone);
    } else if (node.text(Option.GUARD).equals("at_most_once")) {
      long starts = log.orders.stream().filter(it -> it.address().equals(item)).count();
      long asked = log.reruns.stream().filter(it -> Log.isNamed(item, it.from())).count();
      log.require(
          starts <= 1 + asked || Excuses.isRunAgain(log, item),
          "a step starts more than once",
          item);
    }
    Run last = log.lastRun(order.run().frame).orElseThrow();
    log.require(
        own == null
            || last.entries.containsKey(order.address())
            || node.isIn(Place.UNDO)
            || !log.viewsOf(last.task).get(0).is("completed"),
        "an effect is unknown to its handler",
        item);
  }

  /** The operator takes back by hand what the plan lists, so no other task may do so later. */
  private void checkTermination(Run run, Log.Terminated end) {
    for (Run.Entry call : run.entriesOf(Call.STEP, Call.CHILD)) {
      boolean isListed =
          end.plan().skips().stream().anyMatch(it -> Log.isNamed(call.address(), it));
      boolean goesOn =
          effectsOf(call.address(), true).stream()
              .map(Log.Effect::order)
              .filter(it -> it.time() > end.time() && !it.run().task.equals(run.task))
              .anyMatch(it -> !warnsOf(end.plan(), run, it.run()));
      log.require(!isListed || !goesOn, "a skipped undo goes on", call.address());
      log.require(
          !isListed || !drops.isKnownAsDropped(call, end.time()),
          "a dropped undo is listed as skipped",
          call.address());
    }
  }

  /** A plan may name a child by its own id, or by that of its proxy. */
  private boolean warnsOf(Stage.Termination plan, Run parent, Run child) {
    String proxy = parent.task + ":" + log.node(child.frame).name();
    return plan.warnings().stream().anyMatch(it -> it.contains(child.task) || it.contains(proxy));
  }

  /** A clean-up that begins with {@code uncancellable} must run before its task ends. */
  private void checkFinally(Run run, Stage.View task) {
    if (!run.entriesOf(Call.CONTINUE_AS_NEW).isEmpty()
        || task.is("completed")
        || Excuses.isWrongVersionAfterRollback(log, task)
        || Excuses.mayHaveLostRun(log)
        || Excuses.mayHaveStoredNothing(log, run)) {
      return;
    }
    for (Run.Entry block : run.entriesOf(Call.TRY)) {
      for (Node cleanup : block.node().nodes(Block.FINALLY).stream().limit(1).toList()) {
        boolean hasRun = run.told.containsKey(block.addressOf(cleanup));
        boolean isWarned =
            task.warnings().stream().anyMatch(it -> it.contains(Causes.SKIPPED_CLEAN_UP));
        boolean hasMetBug = run.has(Trait.BAD) && cleanup.has(Option.BUG);
        log.require(
            !cleanup.is(Call.UNCANCELLABLE) || hasRun || isWarned || hasMetBug,
            "a clean-up is skipped",
            block.address());
      }
    }
  }

  private void checkStates(Run run, Stage.View task) {
    List<String> stored = List.of(String.join(" ", log.keyStates.values()).split(" ", -1));
    String published = "";
    for (Run.Told call : run.told.values()) {
      if (call.node().is(Call.KEY_STATE) && !call.isFailure() && !call.node().isIn(Place.FINALLY)) {
        int times = Collections.frequency(stored, call.address());
        log.require(
            times <= 1 || Excuses.isRepeatedKnowingly(log, run.frame),
            log.isRestarted(run.frame)
                ? "a retry repeats an effect"
                : "a key's state changes twice",
            call.address());
        log.require(times > 0 || !task.is("completed"), "a key's state is lost", call.address());
      } else if (call.node().is(Call.SHOW)) {
        published = call.address();
      }
    }
    if (task.is("completed") && !log.hasContinued(run) && !published.isEmpty()) {
      log.require(task.state().equals(published), "the published state is wrong", task);
    }
  }
}
