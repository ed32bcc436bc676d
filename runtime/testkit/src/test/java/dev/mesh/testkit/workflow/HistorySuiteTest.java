package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.testkit.workflow.Op.Flag;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Work;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the files of {@code runtime/conformance/histories}, which every library must pass. {@code
 * -Dmesh.transcripts.rewrite=true} writes the random ones again, from plays that the oracle
 * accepts.
 */
class HistorySuiteTest {
  private static final Path SUITE = Path.of("../conformance/histories");
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int FILES = 30;

  /** The files are chosen from so many seeds. */
  private static final int SEEDS = 250;

  private static final int MAX_RUNS = 12;

  private record SuiteFile(String about, Map<String, List<Op>> programs, List<SuiteRun> runs) {}

  static List<Path> files() throws IOException {
    try (Stream<Path> all = Files.list(SUITE)) {
      return all.sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("files")
  void eachRunHasItsTraceAndItsEnd(Path path) throws IOException {
    SuiteFile file = JSON.readValue(path.toFile(), SuiteFile.class);

    assertFalse(file.runs().isEmpty());
    assertAll(file.runs().stream().map(run -> () -> check(path, file, run)));
  }

  /** Checks the runs that follow the exact rules, for {@link WithoutRelease05Test}. */
  static void checkExactRuns() throws IOException {
    int count = 0;
    for (Path path : files()) {
      SuiteFile file = JSON.readValue(path.toFile(), SuiteFile.class);
      for (SuiteRun run : file.runs()) {
        if (run.exact() && (run.history() + " " + run.trace()).contains(EntryNames.EXACT)) {
          check(path, file, run);
          count++;
        }
      }
    }
    assertNotEquals(0, count);
  }

  private static void check(Path path, SuiteFile file, SuiteRun run) {
    List<Op> program = file.programs().get(run.program());
    if (Op.all(program).noneMatch(it -> it.op() == Verb.BRANCHES)) {
      SuiteRun actual = run.carriedOut(program);
      assertEquals(
          run.trace() + " " + run.end(),
          actual.trace() + " " + actual.end(),
          path + ", run " + file.runs().indexOf(run));
    }
  }

  @Test
  void exactRunsHaveEveryStatementAndFlag() throws IOException {
    // Only the Java simulation has RUN, RENAMED and BYTES.
    Set<Enum<?>> missing = new HashSet<>(EnumSet.complementOf(EnumSet.of(Verb.RUN)));
    missing.addAll(EnumSet.complementOf(EnumSet.of(Flag.RENAMED, Flag.BYTES)));
    for (Path path : files()) {
      SuiteFile file = JSON.readValue(path.toFile(), SuiteFile.class);
      file.runs().stream()
          .filter(SuiteRun::exact)
          .flatMap(it -> Op.all(file.programs().get(it.program())))
          .flatMap(it -> Stream.<Enum<?>>of(it.op(), it.flag()))
          .forEach(missing::remove);
    }
    assertEquals(Set.of(), missing, "add a run with each of these to a file exact-*.json");
  }

  /** Takes, one after the other, the play that shows the most which no earlier file has shown. */
  @Test
  @EnabledIfSystemProperty(named = "mesh.transcripts.rewrite", matches = "true")
  void writesTheRandomFiles() throws IOException {
    Map<SuiteFile, Set<String>> candidates = new LinkedHashMap<>();
    for (long seed = 1; seed <= SEEDS; seed++) {
      WorkflowSimulationTest.plays(seed, false).stream()
          .map(HistorySuiteTest::fileOf)
          .filter(it -> it.runs().size() <= MAX_RUNS)
          .forEach(it -> candidates.put(it, situations(it)));
    }
    for (int number = 1; number <= FILES; number++) {
      SuiteFile best =
          Collections.max(
              candidates.keySet(), Comparator.comparingInt(it -> candidates.get(it).size()));
      Set<String> shown = candidates.remove(best);
      assertFalse(shown.isEmpty(), "fewer files show all situations");
      candidates.values().forEach(it -> it.removeAll(shown));
      Files.writeString(SUITE.resolve("random-%02d.json".formatted(number)), textOf(best));
    }
  }

  /** Returns the kinds of all pairs of consecutive lines, with the kind of the run. */
  private static Set<String> situations(SuiteFile file) {
    Set<String> situations = new HashSet<>();
    for (SuiteRun run : file.runs()) {
      boolean isCleanup = run.history().stream().anyMatch(it -> it.startsWith("cancel:"));
      String kind = isCleanup ? "clean-up " + run.sticky() : run.program() + run.notes();
      String last = "";
      for (String line : Stream.concat(run.trace().stream(), Stream.of(run.end())).toList()) {
        String shape =
            line.replaceAll("[0-9a-f]{64}|[0-9]+|\".*\"", "").replaceAll("(start:n )+", "start:n ");
        situations.add(kind + last + shape);
        last = shape.split("[ :=]", 2)[0];
      }
    }
    return situations;
  }

  /** Returns the runs of a play that nothing has disturbed, and that differ from each other. */
  private static SuiteFile fileOf(Play play) {
    Map<String, List<Op>> programs = new LinkedHashMap<>(Map.of("old", play.plan.program()));
    play.plan.deploy().ifPresent(it -> programs.put("new", it.program()));
    Set<SuiteRun> runs = new LinkedHashSet<>();
    for (Run run : play.story.runs) {
      Map<String, Integer> fails = new TreeMap<>();
      run.all(Work.class).filter(it -> it.code > 0).forEach(it -> fails.put(it.step.id(), it.code));
      List<String> history =
          play.histories.get(run).entries().stream()
              .filter(
                  it -> !EntryKind.TYPES.matches(it.name()) && !EntryKind.SENT.matches(it.name()))
              .map(it -> SuiteRun.textOf(it.name(), it.result()))
              .toList();
      String program = play.programOf(run).equals(play.plan.program()) ? "old" : "new";
      Map<String, String> values = new TreeMap<>();
      SuiteRun.largeValuesIn(play.histories.get(run))
          .forEach(it -> values.put(it.name(), play.values.get(it.name())));
      SuiteRun done =
          new SuiteRun(
                  program,
                  run.part,
                  false,
                  play.plan.level() > 1,
                  play.plan.isSticky(),
                  false,
                  0,
                  null,
                  0,
                  null,
                  false,
                  fails,
                  values,
                  history,
                  List.of(),
                  List.of(),
                  "")
              .carriedOut(programs.get(program));
      List<String> works = run.all(Work.class).map(it -> "work " + it.step.id()).toList();
      if (run.end.isPresent()
          && works.equals(done.trace().stream().filter(it -> it.startsWith("work ")).toList())) {
        runs.add(done);
      }
    }
    return new SuiteFile(
        "Seed %d of the simulation.".formatted(play.plan.seed()), programs, List.copyOf(runs));
  }

  /** Writes one line for each program and each run. */
  private static String textOf(SuiteFile file) throws IOException {
    List<String> programs = new ArrayList<>();
    for (Map.Entry<String, List<Op>> it : file.programs().entrySet()) {
      programs.add("    \"%s\": %s".formatted(it.getKey(), JSON.writeValueAsString(it.getValue())));
    }
    List<String> runs = new ArrayList<>();
    for (SuiteRun it : file.runs()) {
      runs.add("    " + JSON.writeValueAsString(it));
    }
    return """
    {
      "about": "%s",
      "programs": {
    %s
      },
      "runs": [
    %s
      ]
    }
    """
        .formatted(file.about(), String.join(",\n", programs), String.join(",\n", runs));
  }
}
