package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.client.StoredHistory;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.testkit.workflow.DryRun.Finding;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.workflow.KindHandler;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Replays the first task of a {@link Play} as if it had been exported. A replay runs no step, and
 * names no task of an unchanged program that does not fail by itself. Right before a run of a
 * deployed program, it names the task if and only if that run is a wrong version.
 */
final class Replays {
  /** One in so many points and runs has a replay, as has the first run after a deploy. */
  private static final int RARITY = 32;

  /**
   * The result of one replay.
   *
   * @param failsByItself whether the program has thrown one of its own failures, or has left one
   *     unasked
   */
  private record Verdict(Optional<Finding> finding, boolean hasBegun, boolean failsByItself) {
    Optional<String> stop() {
      return finding.filter(it -> it.stops() && !failsByItself).map(Finding::why);
    }
  }

  private final Play play;
  private final SplittableRandom random;
  private final Map<Run, Verdict> forecasts = new LinkedHashMap<>();
  private final List<String> faults = new ArrayList<>();

  Replays(Play play, long seed) {
    this.play = play;
    this.random = new SplittableRandom(~seed);
  }

  /** May replay the old program, wherever the task stands. */
  void atPoint() {
    if (random.nextInt(RARITY) == 0
        && play.story.runs.stream().noneMatch(it -> it.isDeployed || it.hasEnded(End.CONTINUED))) {
      play.state()
          .find(Play.TASK)
          .map(it -> it.record())
          .filter(TaskRecord::isOpen)
          .flatMap(it -> replay(it, play.plan.program()).stop())
          .ifPresent(why -> faults.add("the same program would stop: " + why));
    }
  }

  /** May replay the program that a run is about to carry out. */
  void before(Run run, TaskRecord task) {
    boolean isFirst = run.isDeployed && forecasts.keySet().stream().noneMatch(it -> it.isDeployed);
    if (run.part.equals(Interpreter.ROOT) && (isFirst || random.nextInt(RARITY) == 0)) {
      forecasts.put(run, replay(task, play.programOf(run)));
    }
  }

  /** Returns whether a replay has foreseen a wrong version. */
  boolean hasWarned() {
    return forecasts.keySet().stream().anyMatch(it -> it.hasEnded(End.WRONG_VERSION));
  }

  void check() {
    boolean isChanged = play.story.runs.stream().anyMatch(it -> it.isDeployed);
    forecasts.forEach((run, verdict) -> {
      if (run.hasEnded(End.WRONG_VERSION)) {
        if (verdict.finding().filter(it -> it.stops() || !verdict.hasBegun()).isEmpty()) {
          faults.add("a replay has missed a wrong version: " + run.result);
        }
      } else {
        verdict
            .stop()
            .filter(why -> !isChanged || (run.end.isPresent() && !isBeyondNextRun(why)))
            .ifPresent(why -> faults.add("a run has gone on despite its replay: " + why));
      }
    });
    assertEquals(List.of(), faults);
  }

  /** A run may end before it reads a value, and leaves a wait for a signal without an error. */
  private static boolean isBeyondNextRun(String why) {
    return why.startsWith("the handler cannot use") || why.startsWith("it waits for the signal");
  }

  private Verdict replay(TaskRecord task, List<Op> program) {
    History history = task.history();
    List<Claiming.Entry> entries =
        history.entries().stream().map(it -> new Claiming.Entry(it.name(), it.result())).toList();
    StoredHistory stored =
        new StoredHistory(entries, 1)
            .waitingFor(
                history.unfinishedWait().stream()
                    .flatMap(it -> it.entries().stream())
                    .filter(EntryKind.SIGNAL::matches)
                    .map(EntryNames::signalOf)
                    .toList());
    Map<String, Bytes> values =
        SuiteRun.largeValuesIn(history)
            .distinct()
            .collect(Collectors.toMap(LargeValue::name, play::getValue));
    DryRun run =
        new DryRun(claimOf(task.id(), stored), values, new Interceptors()).with(play.compat());
    List<Exception> failures = new ArrayList<>();
    // The play may be inside a handler, and a replay interrupts its thread.
    Optional<Finding> finding =
        CompletableFuture.supplyAsync(
                () ->
                    run.check(
                        handlerOf(program, failures), stored.hasBegun(), stored.awaitedSignals()),
                work -> new Thread(work).start())
            .join();
    boolean hasUnaskedFailure =
        failures.isEmpty()
            && finding.filter(it -> it.why().matches("(it failed with D|d)eclined .*")).isPresent();
    return new Verdict(
        finding,
        stored.hasBegun(),
        hasUnaskedFailure
            || failures.stream().anyMatch(it -> Interpreter.textOfFailure(it).isPresent()));
  }

  private Claiming.Run claimOf(String id, StoredHistory stored) {
    Bytes payload = Bytes.wrap(MeshJson.write(Interpreter.ROOT));
    TaskClaims.Claimed task =
        new TaskClaims.Claimed(
            id,
            Interpreter.KIND,
            payload,
            1,
            1,
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    int level = play.level();
    return new Claiming.Run(
        task,
        stored.entries(),
        false,
        List.of(),
        false,
        Behaviour.NOTES.isAt(level),
        Optional.of(level),
        List.of(),
        Attempt.UNKNOWN);
  }

  private TaskHandler handlerOf(List<Op> program, List<Exception> failures) {
    if (play.plan.typed().isPresent()) {
      Api.Policy policy = play.plan.typed().get();
      return new KindHandler<>(
          policy.kind(Interpreter.KIND),
          (part, steps) -> interpret(new Api.Typed(steps, policy), program, part, failures));
    }
    return task -> {
      if (play.plan.isSticky()) {
        task.stickyCancel();
      }
      String part = task.payloadAs(String.class);
      return CompletableFuture.completedStage(
          MeshJson.write(interpret(new Api.Untyped(task), program, part, failures)));
    };
  }

  private String interpret(Api api, List<Op> program, String part, List<Exception> failures)
      throws Exception {
    Interpreter.World world =
        (step, stream) -> {
          faults.add("a replay has run the step " + step.id());
          return 0;
        };
    try {
      return new Interpreter(api, world).run(program, part);
    } catch (Exception e) {
      failures.add(e);
      throw e;
    }
  }
}
