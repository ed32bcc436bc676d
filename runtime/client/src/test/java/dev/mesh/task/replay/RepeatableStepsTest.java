package dev.mesh.task.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.steps.Step;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which steps wait for a commit. Each step returns the number of reports before its work. */
class RepeatableStepsTest extends ThreadedRunFixture {
  private Step<String> write(String name) {
    return Step.of(name, String.class, () -> did(name + reports.size()));
  }

  private Step<String> read(String name) {
    return write(name).repeatable();
  }

  private RunOutput inOrder(List<Step<String>> all) throws Exception {
    return start(
            (it, steps) -> {
              for (Step<String> step : all) {
                steps.step(step);
              }
              return "done";
            })
        .get();
  }

  @Test
  void repeatableStepsTravelWithTheResult() throws Exception {
    RunOutput end = inOrder(List.of(read("a"), read("b"), read("c")));

    assertEquals(List.of(), reports);
    assertEquals(List.of("mesh.exact", "a", "b", "c", "note:try"), entriesOf(end.requests()));
  }

  @Test
  void anOrdinaryStepHasACommitOnEachSide() throws Exception {
    inOrder(List.of(read("a"), read("b"), write("c"), read("d"), read("e")));

    assertEquals(List.of("a0", "b0", "c1", "d2", "e2"), effects);
    assertEquals(List.of(List.of("mesh.exact", "a", "b", "note:"), List.of("c", "note:")), reports);
  }

  @Test
  void atMost32ResultsAreHeldBack() throws Exception {
    inOrder(IntStream.range(0, 33).mapToObj(i -> read("s" + i + "-")).toList());

    assertEquals(List.of("s31-0", "s32-1"), effects.subList(31, 33));
  }

  @Test
  void atMost128KibAreHeldBack() throws Exception {
    Step<String> half = Step.of("half", String.class, () -> "x".repeat(64 * 1024)).repeatable();
    Step<String> full = Step.of("full", String.class, () -> "x".repeat(64 * 1024)).repeatable();

    inOrder(List.of(half, read("a"), full, read("b")));

    assertEquals(List.of("a0", "b3"), effects); // two reports of results, and one of the note
  }

  @Test
  void stepsThatStartTogetherWait() throws Exception {
    start((it, steps) ->
            steps.step(read("a"))
                + steps.<String>all(List.of(steps.start(read("b")), steps.start(read("c")))))
        .get();

    assertEquals(List.of("mesh.exact", "a", "note:"), reports.get(0));
  }

  @Test
  void aStoppingWorkerStoresTheHeldResults() throws Exception {
    start(
            (it, steps) -> {
              steps.step(read("a"));
              steps.step(read("b"));
              run.handOver();
              return steps.step(read("c"));
            })
        .get();

    assertEquals(List.of("a0", "b0"), effects);
    assertEquals(List.of(List.of("mesh.exact", "a", "b", "note:")), reports);
  }

  @Test
  void aStepWhoseStartMustBeStoredIsNotRepeatable() {
    assertThrows(IllegalArgumentException.class, () -> read("a").atMostOnce());
    assertThrows(IllegalArgumentException.class, () -> write("a").undo(was -> {}).repeatable());
  }
}
