package dev.mesh.multijvm.judge.world;

import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Does what the error of a stuck task advises. Like a person, the operator reads its words. */
final class Operator {
  private static final Pattern CALL = Pattern.compile(".*'((?:child:)?n\\d+[^']*)'");
  private static final int MAX_TRIES = 3;

  private final Log log;
  private final Stage stage;
  private final Partner partner;
  private final Map<String, Integer> tries = new HashMap<>();
  private final Set<String> skipped = new HashSet<>();
  private boolean hasRetriedAll;

  Operator(Log log, Stage stage, Partner partner) {
    this.log = log;
    this.stage = stage;
    this.partner = partner;
  }

  /** Helps one stuck task, or else frees the keys that failed tasks block. */
  void help() {
    log.views.values().stream()
        .filter(it -> it.stuck() && hasRun(it))
        .reduce((outer, inner) -> inner)
        .ifPresentOrElse(this::free, this::freeKeys);
  }

  private boolean hasRun(Stage.View task) {
    return log.lastRuns().stream().anyMatch(it -> it.task.equals(task.id()));
  }

  private void free(Stage.View task) {
    log.write("STUCK " + task);
    log.stuck.add(task);
    partner.mend();
    Matcher call = CALL.matcher(task.error());
    boolean isUnknown =
        task.error().matches("(?s).*(OutcomeUnknown|supply|find out).*") && call.find();
    boolean isMendable = isUnknown || task.error().matches("(?s).*drawn (outage|busy|later).*");
    try {
      if (tries.merge(task.id() + task.error(), 1, Integer::sum) > MAX_TRIES) {
        log.require(!isMendable, "the advice does not help", task.error());
        terminate(log, stage, task.id());
      } else if (isUnknown) {
        supply(task.id(), call.group(1));
      } else {
        retryWithChildren(task);
      }
    } catch (Stage.Refusal refusal) {
      log.require(
          !isMendable, "the advice is refused", task.error() + " => " + refusal.getMessage());
      terminate(log, stage, task.id());
    }
  }

  private void supply(String task, String call) {
    String booked =
        log.locked(() -> List.copyOf(log.effects)).stream()
            .map(Log.Effect::order)
            .filter(it -> it.run().task.equals(task) && Log.isNamed(it.address(), call))
            .map(Log.Order::address)
            .findFirst()
            .orElse("");
    stage.supply(task, call, booked);
  }

  /** Python's advice says "its failed child" without a name, so the operator looks for that. */
  private void retryWithChildren(Stage.View task) {
    for (Run child : log.lastRuns()) {
      Node node = log.node(child.frame);
      String label = child.frame.replaceAll(".*/", "");
      String proxy = task.id() + ":" + label.replaceFirst("i", "~i");
      String id = log.views.containsKey(proxy) ? proxy : child.task;
      if (node.isIn(Place.UNDO)
          && log.lastRun(child.frame.replace("/" + label, "")).orElseThrow().task.equals(task.id())
          && log.views.get(id).is("failed")
          && task.error().matches("(?s).*(its failed child|:" + node.name() + "\\b).*")) {
        stage.retry(id);
      }
    }
    stage.retry(task.id());
  }

  private void freeKeys() {
    for (Stage.View task : log.views.values()) {
      if (task.is("failed") && !task.stuck() && hasRun(task) && skipped.add(task.id())) {
        attempt("SKIPPED " + task.id(), () -> stage.skip(task.id()));
      }
    }
  }

  /** Ends the outage and retries the failed tasks, once. Returns whether a retry was accepted. */
  boolean retryAll() {
    if (hasRetriedAll || !log.program.has(Option.RETRIED)) {
      return false;
    }
    hasRetriedAll = true;
    partner.mend();
    int before = log.now();
    log.views.values().stream()
        .filter(it -> it.is("failed"))
        .map(Stage.View::id)
        .sorted(Comparator.comparing(String::length).reversed())
        .forEach(it -> attempt("RETRIED " + it, () -> stage.retry(it)));
    return log.now() > before;
  }

  /** Makes a call that the mesh may refuse, and returns whether the mesh has accepted it. */
  boolean attempt(String line, Runnable call) {
    try {
      call.run();
      log.write(line);
      return true;
    } catch (Stage.Refusal refusal) {
      return false;
    }
  }

  static void terminate(Log log, Stage stage, String task) {
    Stage.Termination plan = stage.terminate(task);
    synchronized (log) {
      log.terminated.putIfAbsent(task, new Log.Terminated(log.write(plan), plan));
    }
  }
}
