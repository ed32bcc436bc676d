package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/** Draws the calls that only read. {@link AnswerChecks} judges their answers. */
final class Queries {
  private final World world;
  private final SeededRandom draws;

  Queries(World world) {
    this.world = world;
    this.draws = world.draws;
  }

  void ask() {
    String id = world.anyId(task -> true);
    List<LongFunction<Call>> calls = new ArrayList<>(callsOfLevel1(id));
    calls.addAll(world.isAtLevel2() ? callsOfLevel2(id) : List.of());
    for (LongFunction<Call> call : draws.sample(calls, 6)) {
      world.callers.call(id, call, answer -> {});
    }
    if (world.ledgerOf(id).isAtLevel4()) {
      ListCall.Filter all =
          new ListCall.Filter(Optional.empty(), 5, Optional.empty(), Optional.empty());
      world.callers.call(
          id,
          number -> new ListCall.ListStuck(number, all),
          answer ->
              ((Answer.Listed) answer).tasks().forEach(it -> assertTrue(it.record().isStuck())));
    }
    world.ledgerOf(id).checks.exports.begin();
    world.model.find(id).filter(it -> !it.isOpen()).ifPresent(this::download);
  }

  private List<LongFunction<Call>> callsOfLevel1(String id) {
    long wait = draws.pick(List.of(0L, 0L, 300L, Call.Get.UNTIL_END));
    Set<String> sessions = world.programs.sessions();
    return List.of(
        number -> new Call.Get(number, id, wait, draws.chance(50)),
        number -> new ListCall.ListTasks(number, filter(id, draws.chance(50))),
        number -> new ListCall.ListTasks(number, filter(id, draws.chance(50))),
        number -> new Call.GetGroup(number, draws.pick(Specs.GROUPS), wait),
        number -> new ListCall.ListGroups(number, "g", draws.pick(List.of("", "g1")), 5),
        number -> new ListCall.GetCounts(number, ""),
        number -> new ListCall.GetActivity(number, List.of(Plan.WORK, Plan.OUTSIDE)),
        OperatorCall.GetPaused::new,
        number -> new WorkerCall.ListHeld(number, sessions, 100),
        number ->
            new WorkerCall.ListReady(
                number, Set.of(), maybe(Set.of()), sessions.stream().sorted().findFirst(), 5));
  }

  private List<LongFunction<Call>> callsOfLevel2(String id) {
    String key = id.contains("~") ? id.split("~", 2)[0] : "";
    return List.of(
        number ->
            key.isEmpty()
                ? new OperatorCall.GetRetentions(number)
                : new KeyCall.GetKey(number, key),
        number ->
            world.ledgerOf(id).isAtLevel4() && number % 2 == 0
                ? new KeyCall.GetBacklogsOf(number, key.isEmpty() ? "tenant1" : key)
                : new KeyCall.GetBacklogs(number),
        number -> new OperatorCall.ReadHistory(number, id, draws.chance(70) ? 0 : draws.below(5)),
        number ->
            new ListCall.FindTasks(
                number, filter(id, true), world.plans.specs.someTags(40), draws.chance(50)));
  }

  /** Reads the result and the payload of an ended task, if they are large. */
  private void download(ModelTask task) {
    ModelTask.Ending end = task.end;
    BooleanSupplier isKept =
        () ->
            task.end == end
                && !task.isDiscarded
                && !world.ledgerOf(task.id).checks.retentions.mayBeGone(task);
    world.values.download(task.id, end.output, isKept);
    world.values.download(task.id, task.generation.payload, isKept);
  }

  private ListCall.Filter filter(String id, boolean isByTime) {
    Optional<Phase> phase =
        maybe(draws.pick(List.of(Phase.QUEUED, Phase.COMPLETED, Phase.FAILED, Phase.CANCELLED)));
    long since = draws.chance(50) ? 0 : world.trueTime() - 1_000;
    long until = draws.chance(50) ? Long.MAX_VALUE : world.trueTime() - 200;
    Optional<ListCall.ByTime> byTime =
        Optional.of(new ListCall.ByTime(maybe(Plan.WORK), since, until, draws.chance(50), 0))
            .filter(any -> isByTime);
    return new ListCall.Filter(
        phase,
        1 + draws.below(12),
        maybe(id).filter(any -> !isByTime),
        maybe(draws.pick(Specs.GROUPS)),
        maybe("t1").orElse(""),
        byTime);
  }

  private <T> Optional<T> maybe(T value) {
    return world.maybe(30, value);
  }
}
