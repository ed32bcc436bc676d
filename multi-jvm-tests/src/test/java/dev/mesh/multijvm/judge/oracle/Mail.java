package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows each signal from its sender to a handler, or to the list of unread signals. */
record Mail(Log log) {
  void check() {
    log.lastRuns().stream()
        .filter(it -> !Excuses.isTerminated(log, it))
        .collect(Collectors.groupingBy(it -> it.task, LinkedHashMap::new, Collectors.toList()))
        .forEach(this::checkTask);
    log.replies.forEach(this::checkReply);
  }

  private void checkTask(String task, List<Run> runs) {
    List<Log.Letter> letters = log.letters.stream().filter(it -> it.task().equals(task)).toList();
    Map<String, Run.Heard> heard = new LinkedHashMap<>();
    for (Run run : runs) {
      if (!run.frame.equals("n0is")) {
        run.heard.forEach(
            it -> log.require(heard.put(it.value(), it) == null, "a signal is heard twice", it));
      }
    }
    checkOrder(letters, heard);
    for (Run run : runs) {
      checkTimeOuts(run, letters, heard);
      checkListeners(run, letters, heard);
      checkShields(run, letters);
    }
    checkCount(runs.get(0), letters, heard.keySet());
  }

  /** The heard signals of a name must be the first accepted ones. */
  private void checkOrder(List<Log.Letter> letters, Map<String, Run.Heard> heard) {
    Map<String, Integer> latest = new HashMap<>();
    for (Log.Letter letter : letters) {
      Run.Heard own = heard.get(letter.value());
      if (own != null) {
        int before = latest.getOrDefault(letter.signal(), 0);
        log.require(before < Integer.MAX_VALUE, "a signal is lost", "before " + letter);
        log.require(
            before == Integer.MAX_VALUE || before < own.time(), "signals change places", letter);
        log.require(
            letter.way() != Event.SIGNAL || own.sender().equals(letter.value()),
            "a signal has another sender",
            own);
      }
      if (letter.way() != Event.UNFIT_SIGNAL) {
        latest.put(letter.signal(), own == null ? Integer.MAX_VALUE : own.time());
      }
    }
  }

  private void checkCount(Run first, List<Log.Letter> letters, Set<String> heard) {
    Set<String> sure =
        letters.stream().map(Log.Letter::value).collect(Collectors.toCollection(HashSet::new));
    Set<String> possible = new HashSet<>(sure);
    letters.stream().filter(this::isForAll).map(Log.Letter::value).forEach(sure::remove);
    Set<String> taken = new HashSet<>(heard);
    // A wrong version does not come as far as the signals that earlier runs have heard.
    if (log.viewsOf(first.task).stream().anyMatch(it -> it.error().contains("their old way"))) {
      log.runs.values().stream()
          .filter(it -> it.task.equals(first.task))
          .forEach(run -> run.heard.forEach(it -> taken.add(it.value())));
    }
    if (log.node(first.frame).has(Option.TELLS) || log.node(first.frame).is(Call.SIGNAL_OR_START)) {
      possible.add(first.frame);
    }
    if (log.toldInTime.contains(first.frame) && !log.isRestarted(first.frame)) {
      sure.add(first.frame);
    }
    for (Run run : first.frame.matches("n0(is|ia.)?") ? log.runs.values() : List.<Run>of()) {
      for (Run.Entry call : run.entriesOf(Call.SIGNAL_TASK)) {
        possible.add(call.address());
        if (run.outcome(call.address()).equals("true")) {
          sure.add(call.address());
        }
      }
      if (run.frame.equals("n0is")) {
        run.heard.forEach(
            it -> log.require(!heard.contains(it.value()), "a heard signal passes on", it));
        run.heard.forEach(it -> taken.add(it.value()));
      }
    }
    log.require(possible.containsAll(taken), "a signal comes from nowhere", taken);
    sure.removeAll(taken);
    possible.removeAll(taken);
    List<Stage.View> views = log.viewsOf(first.task);
    int unread = views.stream().mapToInt(Stage.View::unread).sum();
    log.require(unread >= sure.size(), "a signal is lost", sure + " at " + views);
    if (views.stream().allMatch(it -> it.is("completed"))) {
      log.require(unread <= possible.size(), "a heard signal is listed as unread", views);
      for (Log.Letter it : letters) {
        log.require(
            it.way() != Event.SIGNAL_OR_START
                || Causes.mayBeCancelled(log, first)
                || taken.contains(it.value()),
            "a signal does not pass on",
            it);
      }
    }
  }

  /** An {@code all} that throws has taken its signals, and the interpreters do not ask for them. */
  private boolean isForAll(Log.Letter letter) {
    return letter.signal().startsWith("n") && log.node(letter.signal()).parent().is(Call.ALL);
  }

  private void checkTimeOuts(Run run, List<Log.Letter> letters, Map<String, Run.Heard> heard) {
    for (Run.Entry wait : run.entriesOf(Call.SIGNAL)) {
      if (run.outcome(wait.address()).equals("timeout")) {
        int began = firstEntry(wait.address());
        for (Log.Letter it : fitting(letters, wait.signal(), began)) {
          boolean isGone =
              heard.containsKey(it.value()) && heard.get(it.value()).time() < wait.time();
          log.require(isGone, "a wait times out past its signal", wait.address());
        }
      }
    }
  }

  private int firstEntry(String address) {
    return log.runs.values().stream()
        .flatMap(it -> Stream.ofNullable(it.entries.get(address)))
        .mapToInt(Run.Entry::time)
        .min()
        .orElseThrow();
  }

  /**
   * A listener must hear what was accepted before the effect of a step that the handler awaits. No
   * listener runs during the wait for a random value, and a kit ends the step within that wait.
   */
  private void checkListeners(Run run, List<Log.Letter> letters, Map<String, Run.Heard> heard) {
    if (!log.viewsOf(run.task).get(0).is("completed") || Causes.mayBeCancelled(log, run)) {
      return;
    }
    for (Log.Effect effect : log.effects) {
      Run.Told step = run.told.get(effect.order().address());
      if (step == null
          || !step.outcome().equals(step.address())
          || step.node().isIn(Place.LISTENER, Place.UNDO, Place.BRANCH)
          || step.node().words().contains(Call.CHANCE.word())) {
        continue;
      }
      for (Run.Entry listener : run.entriesOf(Call.LISTEN)) {
        if (!listener.node().has(Option.ADDED)
            && run.listens(listener, run.entries.get(step.address()).time())
            && run.listens(listener, step.time())) {
          fitting(letters, listener.signal(), effect.time())
              .forEach(it ->
                  log.require(heard.containsKey(it.value()), "a listener misses a signal", it));
        }
      }
    }
  }

  /**
   * The listener of a signal from before the cancel inherits no shield, so it starts no work once
   * the run has got that cancel. The log has the time only of a caller's cancel of the root.
   */
  private void checkShields(Run run, List<Log.Letter> letters) {
    List<String> otherCancels = List.of("expires", "at_root", "unwind", "continue_as_new");
    if (!run.frame.equals("n0") || !Collections.disjoint(log.program.words(), otherCancels)) {
      return;
    }
    Set<String> early =
        letters.stream()
            .filter(it -> log.isBefore(it.time(), Event.CANCEL, Event.CANCEL_ROOT))
            .map(Log.Letter::value)
            .collect(Collectors.toSet());
    int cancelled =
        run.told.values().stream()
            .filter(it -> it.outcome().equals("!cancelled"))
            .mapToInt(Run.Told::time)
            .min()
            .orElse(Integer.MAX_VALUE);
    int firstLate =
        run.heard.stream()
            .filter(it -> !early.contains(it.value()))
            .mapToInt(Run.Heard::time)
            .min()
            .orElse(Integer.MAX_VALUE);
    for (Run.Entry call : run.entriesOf(Call.STEP, Call.CHILD)) {
      if (call.time() > cancelled
          && call.time() < firstLate
          && !call.node().isIn(Place.UNCANCELLABLE, Place.UNDO)) {
        log.require(!run.hasResult(call.address()), "work starts after the cancel", call.address());
      }
    }
  }

  private static List<Log.Letter> fitting(List<Log.Letter> letters, String signal, int before) {
    return letters.stream()
        .filter(it -> it.signal().equals(signal) && it.time() < before)
        .filter(it -> it.way() == Event.SIGNAL)
        .toList();
  }

  private void checkReply(Log.Letter request, String reply) {
    Function<Run, Stream<String>> answer = it -> Stream.ofNullable(it.answers.get(request.value()));
    boolean isRight =
        List.of("no reply", "not yet").contains(reply)
            ? !log.views.get(request.task()).is("completed")
                || log.lastRuns().stream().flatMap(answer).findAny().isEmpty()
            : log.runs.values().stream().flatMap(answer).allMatch(reply::equals);
    log.require(isRight, "a caller gets a wrong reply", request + ": " + reply);
  }
}
