package dev.mesh.protocols.tasks.belongings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.ListKey;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.turns.Ledgers.Ledger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Compares what the reading calls show with the {@link Oracle}. */
final class Views {
  private final Stage stage;
  private final SeededRandom draws;
  private final Oracle oracle;
  private final Map<Life, Follower> followers = new HashMap<>();

  Views(Stage stage, Oracle oracle) {
    this.stage = stage;
    this.draws = stage.draws;
    this.oracle = oracle;
  }

  /** Checks the tasks that have changed, and some others. */
  void check() {
    oracle.lives.keySet().stream().filter(any -> draws.chance(2)).forEach(oracle.changed::add);
    for (String id : oracle.changed) {
      try {
        find(id).ifPresent(this::check);
      } catch (AssertionError e) {
        throw new AssertionError("task " + id + ": " + e.getMessage(), e);
      }
    }
    oracle.changed.clear();
    if (draws.chance(15)) {
      Ledger ledger = draws.pick(stage.ledgers.all);
      checkList(ledger);
      assertEquals(
          List.copyOf(oracle.retentions(ledger).values()),
          stage.read(ledger, Answer.Retentions.class, Call.GetRetentions::new).kinds());
    }
  }

  private Optional<TaskRecord> find(String id) {
    Optional<TaskRecord> task = stage.ledgers.find(id);
    if (task.isEmpty()) {
      oracle.forget(id);
    }
    assertEquals(oracle.lives.containsKey(id), task.isPresent(), "whether the task is kept");
    return task;
  }

  private void check(TaskRecord stored) {
    String id = stored.id();
    Life life = oracle.lives.get(id);
    TaskRecord task =
        stage.read(id, Answer.Found.class, it -> new Call.Get(it, id, 0)).task().record();
    assertEquals(life.end.map(End::status), task.end().map(End::status));
    assertEquals(life.end.map(End::output), task.end().map(End::output));
    assertEquals(life.payload, task.content().payload());
    assertEquals(life.tags, task.content().readTags().all());
    assertTrue(life.tags.size() <= 16, "too many tags");
    stage.checkReadable(id, life.payload, "payload");
    life.end.ifPresent(it -> stage.checkReadable(id, it.output(), "result"));
    if (!life.isDropped) {
      checkHistory(life);
    }
    Follower follower = followers.computeIfAbsent(life, any -> new Follower(stage, life));
    follower.checkStream();
    follower.checkReplies();
    if (draws.chance(20)) {
      new Follower(stage, life).checkStream();
    }
  }

  private void checkHistory(Life life) {
    List<Step> all = new ArrayList<>();
    for (boolean isCut = true; isCut; ) {
      Answer.History page =
          stage.read(
              life.id, Answer.History.class, it -> new Call.ReadHistory(it, life.id, all.size()));
      all.addAll(page.steps());
      isCut = page.isCut();
      stage.meetIf(isCut, "history in pages");
    }
    assertEquals(List.copyOf(life.entries.entrySet()), List.copyOf(Life.entriesOf(all).entrySet()));
    assertEquals(
        IntStream.range(0, life.signals.size())
            .mapToObj(it -> Map.entry(Life.signal(it), life.signals.get(it)))
            .toList(),
        all.stream().filter(Step::isSignal).map(it -> Map.entry(it.name(), it.result())).toList());
    assertTrue(
        life.entries.values().stream().mapToInt(stage::largeBytes).sum()
            <= stage.bounds.largeBytes(),
        "too many large steps");
    assertTrue(
        life.signals.stream().skip(1).mapToInt(stage::largeBytes).sum()
            <= stage.bounds.largeBytes(),
        "too many large signals");
    for (Step step : all) {
      String[] name = step.name().split(":", 2);
      stage.checkReadable(life.id, step.result(), name.length == 1 ? "step" : name[0]);
      stage.meetIf(
          name[0].equals("after")
              && stage.largeBytes(step.result()) > 0
              && !stage.ledgers.of(life.id).id.keeps(name[1]),
          "large predecessor in another ledger");
    }
  }

  // ---- lists

  private void checkList(Ledger ledger) {
    Map<String, String> tags = new TreeMap<>();
    Script.TAG_NAMES.stream()
        .filter(any -> draws.chance(40))
        .forEach(it -> tags.put(it, draws.pick(Script.TAG_VALUES)));
    Optional<String> kind = Optional.of(draws.pick(Stage.KINDS)).filter(any -> draws.chance(30));
    Optional<String> group = Optional.of("group").filter(any -> draws.chance(15));
    Optional<Status> end =
        Optional.of(draws.pick(List.of(Status.values()))).filter(any -> draws.chance(30));
    long since = draws.chance(20) ? stage.ledgers.now - 15_000 : 0;
    boolean isNewestFirst = draws.chance(50);
    Comparator<TaskRecord> order =
        Comparator.comparingLong(TaskRecord::submittedAt).thenComparing(TaskRecord::id);
    List<String> expected =
        List.copyOf(oracle.lives.values()).stream()
            .filter(it -> ledger.id.keeps(it.id) && it.tags.entrySet().containsAll(tags.entrySet()))
            .filter(it -> kind.stream().allMatch(it.kind::equals) && end.stream().allMatch(it::is))
            .flatMap(it -> find(it.id).stream())
            .filter(
                it ->
                    it.submittedAt() >= since
                        && (group.isEmpty() || it.content().readGroup().isPresent()))
            .sorted(isNewestFirst ? order.reversed() : order)
            .map(TaskRecord::id)
            .collect(Collectors.toCollection(ArrayList::new));
    Call.Filter filter =
        new Call.Filter(
            end.map(Call.Phase::of),
            1 + draws.below(6),
            Optional.empty(),
            group,
            Optional.of(new Call.ByTime(kind, since, Long.MAX_VALUE, isNewestFirst, 0)));
    List<String> listed = list(ledger, filter, tags, draws.chance(50));
    expected.removeIf(
        it -> tags.isEmpty() && !listed.contains(it) && isGoing(oracle.lives.get(it)));
    assertEquals(expected, listed, () -> tags + " " + filter);
    stage.meetIf(tags.size() > 1 && listed.size() > filter.limit(), "pages by several tags");
  }

  /** A task leaves the plain lists with its page, which is a moment before the rest of it goes. */
  private boolean isGoing(Life life) {
    return !life.hasOwnRetention
        && life.end
            .filter(it -> stage.isTight || it.at() + life.retention <= stage.ledgers.now)
            .isPresent();
  }

  private List<String> list(
      Ledger ledger, Call.Filter filter, Map<String, String> tags, boolean withState) {
    Answer.Listed page =
        stage.read(
            ledger, Answer.Listed.class, it -> new Call.FindTasks(it, filter, tags, withState));
    List<String> ids = new ArrayList<>();
    Optional<ListKey> last = page.cutAfter();
    for (Answer.TaskView view : page.tasks()) {
      TaskRecord task = view.record();
      ids.add(task.id());
      assertTrue(oracle.lives.containsKey(task.id()), () -> task.id() + " is gone, but listed");
      assertEquals(
          oracle.lives.get(task.id()).state.filter(any -> withState),
          task.steps().find("state:").map(Step::result),
          () -> "the state of " + task.id());
      last = ids.size() == filter.limit() ? Optional.of(ListKey.of(task)) : last;
    }
    last.ifPresent(
        it -> ids.addAll(list(ledger, filter.following(it, filter.limit()), tags, withState)));
    return ids;
  }

  /**
   * Checks that no task outlives the retention of its kind. The leaders must have nothing left to
   * do.
   */
  void checkRetentions() {
    oracle.changed.addAll(oracle.lives.keySet());
    check();
    for (Life life : oracle.lives.values()) {
      assertTrue(
          !life.hasOwnRetention
              || life.endAppliedAt + oracle.retentionOf(life) >= stage.ledgers.now,
          () -> life.id + " outlives its retention");
    }
  }
}
