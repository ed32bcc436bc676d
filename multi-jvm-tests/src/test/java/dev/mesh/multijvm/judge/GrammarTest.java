package dev.mesh.multijvm.judge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Generator;
import dev.mesh.multijvm.judge.programs.Grammar;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.programs.Policy;
import dev.mesh.multijvm.judge.programs.Shrinker;
import dev.mesh.multijvm.judge.programs.Word;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GrammarTest {
  /** These only read facts of the task, or of a call. */
  private static final String READS =
      """
      attempt token deadline metadata payload payloadAs raw_payload cancelled isExact abortSignal
      key tenant tags traceparent tracestate client
      call_id is_seen is_shielded is_told is_undone is_wanted
      code doesNotRetry firstPause hasFinalFailure isAtMostOnce isRepeatable longestPause type work
      """;

  /** These serve untyped handlers, jobs, the adapters for agents, or asyncio. */
  private static final String NOT_FOR_EXACT_HANDLERS =
      "stickyCancel withDefaults refuse onTaskCall throw resumableAs";

  @Test
  void javasInterpreterMakesEachPublicCall() throws IOException {
    Stream<String> calls =
        Stream.of(
                Steps.class,
                StepsWithId.class,
                Step.class,
                Pending.class,
                Request.Taken.class,
                Checkpoint.class,
                Undo.Was.class,
                Listener.Handle.class)
            .flatMap(it -> Arrays.stream(it.getMethods()))
            .filter(it -> it.getDeclaringClass() != Object.class)
            .map(Method::getName);
    assertUses(
        Path.of("src/test/java/dev/mesh/multijvm/judge/interpreter"), "(\\.|::)%s\\b", calls);
  }

  @Test
  void pythonsInterpreterMakesEachPublicCall() throws IOException {
    String types = "mesh\\.(?:Async)?(?:Task|Step|Child|Request|Listening|Undone)";
    assertUses(Languages.PYTHON.resolve("tests/judge"), "\\.%s\\b", listed("python", types));
  }

  @Test
  void typeScriptsInterpreterMakesEachPublicCall() throws IOException {
    String types =
        "(?:(?:Exact|Saga)Context|RunningStep|StepOptions|StepHandle|ChildHandle|ExactRequest|Listening|Undone)";
    assertUses(
        Languages.TYPESCRIPT.resolve("test/judge"),
        "\\.%s\\b|\\b%<s(:| })",
        listed("typescript", types));
  }

  /** Reads the members of some types from the list that {@code PackageApiIT} keeps complete. */
  private static Stream<String> listed(String language, String types) throws IOException {
    String list = Files.readString(Path.of("src/test/resources/surface", language + ".txt"));
    return Pattern.compile("(?m)^" + types + "\\.([a-z]\\w*)")
        .matcher(list)
        .results()
        .map(it -> it.group(1));
  }

  private static void assertUses(Path folder, String use, Stream<String> calls) throws IOException {
    StringBuilder source = new StringBuilder();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        source.append(
            file.getFileName().toString().startsWith("guest") ? "" : Files.readString(file));
      }
    }
    Set<String> lacking = calls.collect(Collectors.toCollection(TreeSet::new));
    assertTrue(
        lacking.containsAll(List.of("sleep", "unwind", "cancel", "reject")), lacking::toString);
    List.of((READS + NOT_FOR_EXACT_HANDLERS).split("\\s+", -1)).forEach(lacking::remove);
    lacking.removeIf(it -> Pattern.compile(use.formatted(it)).matcher(source).find());
    assertEquals(Set.of(), lacking, "add these calls to the grammar and to each interpreter");
  }

  @Test
  void eachBanQuotesTheManual() throws IOException {
    for (Grammar.Ban ban : Grammar.BANS) {
      assertTrue(
          Files.readString(Path.of("../runtime/docs", ban.page())).contains(ban.sentence()),
          ban::toString);
    }
  }

  @Test
  void seedsDrawLegalProgramsWithEveryWord() {
    Set<String> undrawn =
        Stream.<Word[]>of(
                Call.values(),
                Option.values(),
                Block.values(),
                Event.values(),
                Policy.values(),
                Bug.values())
            .flatMap(Arrays::stream)
            .map(Word::word)
            .collect(Collectors.toCollection(TreeSet::new));
    for (long seed = 0; seed < 1_000; seed++) {
      Node program = Generator.draw(seed);
      assertTrue(Grammar.isLegal(program), program::toString);
      assertEquals(Generator.draw(seed).json(), Json.read(program.toString()));
      undrawn.removeAll(program.words());
    }
    assertEquals(Set.of(Call.PROGRAM.word()), undrawn);
    Finding.ALL.forEach(it -> assertTrue(Grammar.isLegal(it.program()), it.name()));
  }

  @Test
  void aShrunkProgramHasOnlyWhatItsFailureNeeds() {
    Predicate<Node> fails = it -> it.words().containsAll(List.of("unwind", "sleep"));
    Node large =
        LongStream.range(0, 100_000)
            .mapToObj(Generator::draw)
            .filter(fails.and(it -> it.tree().size() > 8))
            .filter(it -> it.tree().stream().noneMatch(node -> node.isIn(Place.UNDO)))
            .findFirst()
            .orElseThrow();
    assertEquals(3, Shrinker.shrink(large, fails).tree().size());
  }
}
