package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.testkit.workflow.Programs.Deploy;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays each random program undisturbed, and then with disturbances and deploys at random points.
 * The {@link Oracle} judges each play. Half of the seeds have typed kinds, and each seed plays at
 * all feature levels, and with {@code MESH_COMPAT=0.4}. Further plays have exact kinds.
 *
 * <p>{@code mesh.sim.seeds} sets the number of seeds, and {@code mesh.sim.factor} multiplies it;
 * {@code mesh.sim.seed} runs only one.
 */
class WorkflowSimulationTest {
  private static final int USUAL_SEEDS = 10;
  private static final int MANY_SEEDS = 80;
  private static final int EXACT_SEEDS = 25;
  private static final int PLAYS = 10;

  /** The plays from this one on have an operator. */
  private static final int FIRST_RERUN = 8;

  /** The levels of the plays whose mesh has peers of an earlier release. */
  private static final Map<Integer, Integer> OLD_LEVELS =
      Map.of(1, Build.BASE_LEVEL, 5, Build.LEVEL_2, 7, Build.LEVEL_3);

  private static final Disturbance[] ACCIDENTS =
      EnumSet.complementOf(EnumSet.of(Disturbance.RERUN)).toArray(Disturbance[]::new);

  @Test
  void workflowsDoWhatAProcessWithoutCrashesCouldDo() {
    seeds(USUAL_SEEDS).forEach(seed -> plays(seed, true));
  }

  @Test
  @Tag("lane2")
  void drawsEveryRareEvent() {
    Set<String> drawn = new TreeSet<>();
    seeds(MANY_SEEDS).forEach(seed -> plays(seed, true).forEach(it -> noteRareEvents(it, drawn)));
    if (seeds(MANY_SEEDS).count() >= MANY_SEEDS) {
      assertEquals(
          Set.of(
              "approved",
              "rejected",
              "expired",
              "replied",
              "gives up",
              "rerun",
              "large",
              "resumed",
              "foreseen",
              "drawn",
              "cached",
              "kept",
              "repeated name"),
          drawn);
    }
  }

  @Test
  @Tag("lane2")
  void openTasksKeepTheirRulesWhenTheirKindsTurnExact() {
    checkExactSeeds(Exactness.LATER);
  }

  /** {@link WithoutRelease05Test} calls this for kinds that are always exact. */
  static void checkExactSeeds(Exactness exactness) {
    long reordered =
        seeds(EXACT_SEEDS)
            .boxed()
            .flatMap(seed -> plays(seed, true, exactness).stream())
            .filter(play -> play.story.runs.stream().anyMatch(it -> it.hasOtherOrder))
            .count();
    assertTrue(
        reordered > 0 || seeds(EXACT_SEEDS).count() < EXACT_SEEDS,
        "no exact loop has changed its order");
  }

  /** Each of these seeds draws something that the usual seeds miss. */
  @ParameterizedTest
  @ValueSource(longs = {138, 12_709, 13_574, 13_592, 14_423, 15_480, 17_949})
  @Tag("lane2")
  void rareSeedsPass(long seed) {
    assertEquals(1 + PLAYS, plays(seed, true).size());
  }

  @Test
  @Tag("lane2")
  void aCancelBetweenTheStartsOfParallelStepsStopsTheLaterOnes() {
    assertEquals(1 + PLAYS, plays(63, true, Exactness.ALWAYS).size());
  }

  @Test
  @Tag("lane2")
  void aCancelThatOvertakesTheFirstReportStopsAnUncancellableBlock() {
    assertEquals(1 + PLAYS, plays(79, true, Exactness.ALWAYS).size());
  }

  static LongStream seeds(int usual) {
    Long only = Long.getLong("mesh.sim.seed");
    long first = Long.getLong("mesh.sim.first", 1);
    long count = Long.getLong("mesh.sim.seeds", usual * Long.getLong("mesh.sim.factor", 1));
    return only == null ? LongStream.range(first, first + count) : LongStream.of(only);
  }

  private static void noteRareEvents(Play play, Set<String> drawn) {
    play.story.runs.stream()
        .flatMap(it -> it.all(Story.Saw.class))
        .map(Story.Saw::outcome)
        .filter(Set.of("approved", "rejected", "expired", "replied", "gives up")::contains)
        .forEach(drawn::add);
    play.story.rerun.ifPresent(any -> drawn.add("rerun"));
    if (play.story.works.stream().anyMatch(it -> it.resumesFrom > 0)) {
      drawn.add("resumed");
    }
    if (play.story.works.stream().anyMatch(it -> it.step.id().endsWith(".3"))) {
      drawn.add("repeated name");
    }
    if (play.story.runs.stream()
        .flatMap(it -> it.all(Story.Saw.class))
        .anyMatch(it -> it.op().op() == Op.Verb.DRAW)) {
      drawn.add("drawn");
    }
    if (play.tracker.cached > play.tracker.resumed) {
      drawn.add("cached");
    }
    if (play.tracker.resumed > 0) {
      drawn.add("kept");
    }
    if (play.replays.hasWarned()) {
      drawn.add("foreseen");
    }
    if (!play.values.isEmpty()) {
      drawn.add("large");
    }
  }

  /** Returns the plays of a seed, after the oracle has agreed with them. */
  static List<Play> plays(long seed, boolean isForJava) {
    return plays(seed, isForJava, Exactness.NEVER);
  }

  private static List<Play> plays(long seed, boolean isForJava, Exactness exactness) {
    SplittableRandom random = new SplittableRandom(seed);
    Optional<Api.Policy> typed =
        isForJava && (seed % 8 < 4 || exactness != Exactness.NEVER)
            ? Optional.of(policy(random, exactness))
            : Optional.empty();
    Programs programs =
        new Programs(random, isForJava, typed.isPresent(), isForJava && seed % 5 == 1);
    programs.hasParallelLoops = exactness != Exactness.NEVER;
    int level = isForJava ? Build.LATEST_LEVEL : Build.LEVEL_2;
    List<Op> program = programs.program();
    boolean isSticky = random.nextBoolean();
    List<Play> plays = new ArrayList<>();
    plays.add(
        check(
            new Plan(
                seed,
                program,
                Optional.empty(),
                Map.of(),
                typed,
                isSticky,
                level,
                Compat.RELEASE_05,
                false,
                seed % 4 == 0)));
    for (int i = 0; i < PLAYS; i++) {
      Optional<Deploy> deploy =
          i % 2 == 0 ? Optional.of(programs.change(program)) : Optional.empty();
      Map<Integer, Disturbance> disturbances = new TreeMap<>();
      int point = 0;
      for (int left = random.nextInt(4); left >= 0; left--) {
        // A disturbance often hits the recovery from the one before.
        point =
            random.nextInt(3) == 0
                ? point + 1 + random.nextInt(6)
                : random.nextInt(plays.get(0).disturber.points());
        disturbances.put(point, Programs.oneOf(ACCIDENTS, random));
      }
      deploy.ifPresent(any ->
          disturbances.put(
              random.nextInt(plays.get(0).disturber.points()),
              random.nextBoolean() ? Disturbance.DEPLOY : Disturbance.CRASH_AND_DEPLOY));
      if (i >= FIRST_RERUN) { // the last point comes after the end of the task
        int points = plays.get(0).disturber.points();
        disturbances.put(
            random.nextInt(3) == 0 ? points - 1 : random.nextInt(points), Disturbance.RERUN);
      }
      plays.add(
          check(
              new Plan(
                  seed,
                  i == 1 ? Programs.forOldPeers(program) : program,
                  deploy,
                  disturbances,
                  typed,
                  isSticky,
                  exactness == Exactness.ALWAYS
                      ? level
                      : Math.min(level, OLD_LEVELS.getOrDefault(i, level)),
                  isForJava
                          && exactness != Exactness.LATER
                          && !OLD_LEVELS.containsKey(i)
                          && (seed + i) % 3 == 0
                      ? Compat.RELEASE_04
                      : Compat.RELEASE_05,
                  i == 3,
                  false)));
    }
    return plays;
  }

  private static Api.Policy policy(SplittableRandom random, Exactness exactness) {
    return new Api.Policy(
        random.nextInt(4),
        random.nextInt(3) == 0 ? Optional.of(random.nextInt(4)) : Optional.empty(),
        exactness);
  }

  private static Play check(Plan plan) {
    Play play = new Play(plan);
    try {
      new Oracle(play.play(), plan).check();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed %d fails (replay it with -Dmesh.sim.seed=%d): %s%nlevel %d, %s, sticky %b, typed %s%n%s%n%s%n%s"
              .formatted(
                  plan.seed(),
                  plan.seed(),
                  e,
                  plan.level(),
                  plan.compat(),
                  plan.isSticky(),
                  plan.typed(),
                  Op.describe(plan.program()),
                  plan.deploy().map(it -> Op.describe(it.program())).orElse("no deploy"),
                  play.story),
          e);
    }
    return play;
  }
}
