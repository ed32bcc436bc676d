package dev.mesh.multijvm.judge.world;

import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Does what the error of a stuck task advises. Like a person, the operator reads its words. */
final class Operator {
  private static final Pattern CALL = Pattern.compile(".*'((?:child:)?n\\d+[^']*)'");
  private static final Pattern RETRY_CHILD = Pattern.compile("retry its child (\\S+) and then");
  private static final Pattern BEFORE_REMEDY =
      Pattern.compile("(?s).*\\(in the undo of |^the undo of .*\\); ");
  private static final Pattern TAKEN_ID = Pattern.compile("already has the id '([^']+)'");
  private static final Pattern MENDABLE =
      Pattern.compile("is unknown|already has the id|drawn (outage|busy|later|typo)");
  private static final int MAX_TRIES = 3;

  private final Log log;
  private final Stage stage;
  private final RootTask root;
  private final Partner partner;
  private final Deploys deploys;
  private final Map<String, Integer> tries = new HashMap<>();
  private final Set<String> skipped = new HashSet<>();
  private boolean hasRetriedAll;

  Operator(Log log, Stage stage, RootTask root, Partner partner, Deploys deploys) {
    this.log = log;
    this.stage = stage;
    this.root = root;
    this.partner = partner;
    this.deploys = deploys;
  }

  /** Helps one stuck task, or else frees the keys that failed tasks block. */
  void help() {
    log.views.values().stream()
        .filter(it -> it.stuck() && hasRun(it))
        .reduce((outer, inner) -> inner)
        .ifPresentOrElse(this::free, this::freeKeys);
  }

  /** Ends the outages, and rolls a bad deploy back. */
  void mend() {
    partner.mend();
    deploys.set(Trait.BAD, false);
  }

  private boolean hasRun(Stage.View task) {
    return log.lastRuns().stream().anyMatch(it -> it.task.equals(task.id()));
  }

  private void free(Stage.View task) {
    log.write("STUCK " + task);
    log.stuck.add(task);
    mend();
    String error = task.error();
    String advice = BEFORE_REMEDY.matcher(error).replaceFirst("");
    String withoutIds = error.replaceAll("\\b" + log.play + "\\S+", ""); // a rerun has new children
    int round = tries.merge(task.id() + withoutIds, 1, Integer::sum);
    try {
      if (round > MAX_TRIES) {
        log.require(!isMendable(task), "the advice does not help", error);
        terminate(log, stage, task.id());
      } else {
        find(TAKEN_ID, error).filter(this::isInTheWay).ifPresent(this::delete);
        follow(advice, task.id(), round);
      }
    } catch (Stage.Refusal refusal) {
      log.require(false, "the advice is refused", error + " => " + refusal.getMessage());
      terminate(log, stage, task.id());
    }
  }

  /**
   * The stored error of a grandchild still names an id that an earlier round has freed. Only bad
   * code asks for the id of the root, so there the rollback chooses another id.
   */
  private boolean isInTheWay(String task) {
    return log.views.containsKey(task) && !task.equals(root.id());
  }

  /** A taken id may only follow from the reruns for an earlier error, which nothing mends. */
  private boolean isMendable(Stage.View task) {
    Stream<Stage.View> causes =
        TAKEN_ID.matcher(task.error()).find()
            ? log.stuck.stream().filter(it -> it.id().equals(task.id()))
            : Stream.of(task);
    return causes.allMatch(it -> MENDABLE.matcher(it.error()).find());
  }

  private void follow(String advice, String task, int round) {
    String target = targetOf(log, task);
    String call = find(CALL, advice).orElse("");
    Optional<String> child = find(RETRY_CHILD, advice);
    if (child.isPresent()) {
      if (round == 1 && attempt("RETRIED " + child.get(), () -> stage.retry(child.get()))) {
        stage.retry(target);
      } else {
        rerun(task, call);
      }
    } else if (advice.contains("otherwise terminate") && !booked(task, call).isEmpty()) {
      terminate(log, stage, task);
    } else if (advice.contains("again from '")) {
      rerun(task, call);
    } else if (advice.contains("see that its work is done")) {
      ordersOf(task, call).forEach(partner::carryOut);
      stage.supply(target, call, booked(task, call));
    } else if (advice.matches("(?s).*(is unknown|supply).*") && !call.isEmpty()) {
      stage.supply(target, call, booked(task, call));
    } else {
      stage.retry(target);
    }
  }

  /**
   * Returns the id to repair. A task's view also shows its clean-up, which is a task of its own.
   */
  private static String targetOf(Log log, String task) {
    Stage.View cleanup = log.locked(() -> log.views.get(task + ":cleanup"));
    return cleanup != null && (cleanup.stuck() || cleanup.waitsForFix()) ? cleanup.id() : task;
  }

  private static Optional<String> find(Pattern pattern, String advice) {
    return pattern.matcher(advice).results().map(it -> it.group(1)).findFirst();
  }

  private Stream<Log.Order> ordersOf(String task, String call) {
    return log.locked(() -> List.copyOf(log.orders)).stream()
        .filter(it -> it.run().task.equals(task) && Log.isNamed(it.address(), call));
  }

  /** Returns the result of a call that has had its effect, or an empty text. */
  private String booked(String task, String call) {
    List<Log.Order> done = log.locked(() -> log.effects.stream().map(Log.Effect::order).toList());
    return ordersOf(task, call)
        .filter(done::contains)
        .map(Log.Order::address)
        .findFirst()
        .orElse("");
  }

  private void delete(String task) {
    stage.delete(task);
    log.forget(task);
  }

  private void rerun(String task, String call) {
    String target = targetOf(log, task);
    Optional<Stage.Rerun> plan = stage.rerun(target, call);
    if (plan.isEmpty()) {
      terminate(log, stage, task);
      return;
    }
    log.write(plan.get());
    log.reruns.add(plan.get());
    stage.views(target + ":earlier.").stream()
        .map(Stage.View::id)
        .filter(it -> !log.views.containsKey(it))
        .forEach(log.archives::add);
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
    mend();
    int before = log.now();
    log.views.values().stream()
        .filter(it -> it.is("failed"))
        .map(Stage.View::id)
        .sorted(Comparator.comparingInt(String::length).reversed())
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
    Stage.Termination plan = stage.terminate(targetOf(log, task));
    synchronized (log) {
      log.terminated.putIfAbsent(task, new Log.Terminated(log.write(plan), plan));
    }
  }
}
