package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.StoredHistory;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays tasks whose handlers have not read all of their stored values yet. */
class UnreadValuesTest {
  private static final String FITTING =
      "pay=1;start:child:ship=t:ship ship attached;child:ship=1;signal:n=1;signal:n:2=1";

  @TempDir private Path folder;

  private static WorkflowKit readsLater() {
    WorkflowKit kit = WorkflowKit.create();
    kit.workflows()
        .handle(
            Kind.of("order", Integer.class, Integer.class),
            (cents, steps) -> {
              List<Pending<Integer>> started =
                  List.of(
                      steps.start(Step.of("pay", Integer.class, () -> 1)),
                      steps.start("ship", Kind.of("ship", Integer.class, Integer.class).task(1)),
                      steps.nextSignal(Signal.of("n", Integer.class)));
              steps.signal("go");
              return steps.all(started).size();
            });
    return kit;
  }

  /** Reads entries of the form {@code NAME=VALUE;NAME=VALUE}. */
  private static StoredHistory history(String entries) {
    return new StoredHistory(
        Stream.of(entries.split(";", -1))
            .filter(it -> !it.isEmpty())
            .map(it -> it.split("=", 2))
            .map(it -> new Claiming.Entry(it[0], Bytes.utf8(it[1])))
            .toList(),
        1);
  }

  private Path export(String entries) throws IOException {
    ObjectNode line =
        new ObjectMapper().createObjectNode().put("begun", history(entries).hasBegun());
    ObjectNode claim = line.putObject("claim").put("id", "t").put("kind", "order");
    claim.put("payload", "1").put("attempt", 1).put("token", 1).put("notes", true).put("level", 3);
    ArrayNode steps = claim.putArray("steps");
    for (Claiming.Entry entry : history(entries).entries()) {
      steps.addObject().put("name", entry.name()).put("value", entry.value().asUtf8());
    }
    return Files.write(
        folder.resolve("open.jsonl"),
        List.of("{\"meshExport\":1}", line.toString(), "{\"tasks\":1}"));
  }

  @Test
  void valuesThatFitPass() throws IOException {
    assertEquals(1, readsLater().replay(export(FITTING)).passed());
  }

  @ParameterizedTest
  @ValueSource(strings = {"pay", "child:ship", "signal:n", "signal:n:2"})
  void aValueThatTheHandlerReadsAfterItsWaitMustFit(String entry) throws IOException {
    Path file = export(FITTING.replace(entry + "=1", entry + "=[]"));
    String message =
        assertThrows(AssertionError.class, () -> readsLater().replay(file)).getMessage();
    assertTrue(message.contains("cannot use '%s'".formatted(entry)), message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"signal:other=1", "key:=1", "note:checkpoints={\"scan\":\"1\"}"})
  void aValueWithoutAKnownTypeLeavesItsTaskUnchecked(String entry) throws IOException {
    ReplayResult result = readsLater().replay(export(FITTING + ";" + entry));
    assertEquals(List.of(0, 1), List.of(result.passed(), result.unchecked()), result::report);
  }

  @ParameterizedTest
  @ValueSource(strings = {"version:v2=", "begun:=;note:=start:mesh.uuid.1;mesh.uuid.1=1"})
  void aHandlerWithoutCallsOfItsOwnIsNotCalled(String entries) throws IOException {
    assertFalse(history(entries).hasBegun());
    String report = readsLater().replay(export(entries)).report();
    assertTrue(report.contains("its handler was not called"), report);
    assertTrue(history(entries + ";note:=signal:go").hasBegun());
  }

  @Test
  void aTaskThatHasNotBegunNeedsADeclaredPayload() throws IOException {
    Path file = export("");
    WorkflowKit kit = WorkflowKit.create();
    kit.handle("order", task -> fail());
    assertTrue(kit.replay(file).report().contains("has not read its payload"));
    kit.stickyCancel().handle("order", Integer.class, input -> fail());
    assertEquals(1, kit.replay(file).passed());
    kit.stickyCancel().handle("order", int[].class, input -> fail());
    assertThrows(AssertionError.class, () -> kit.replay(file));
  }

  @Test
  void aSignalThatDoesNotFitStopsAnExactTaskUnlessItIsAside() throws IOException {
    WorkflowKit kit = WorkflowKit.create();
    kit.workflows()
        .handle(
            Kind.of("order", Integer.class, Integer.class).exact(),
            (cents, steps) ->
                steps.step("pay", Integer.class, () -> 1)
                    + steps.signal(Signal.of("n", Integer.class)));
    String entries = "mesh.exact=true;pay=1;signal:n=[];signal:n:2=1";

    assertEquals(1, kit.replay(export(entries + ";aside:signal:n=no number")).passed());
    Path file = export(entries);
    String message = assertThrows(AssertionError.class, () -> kit.replay(file)).getMessage();
    assertTrue(message.contains("cannot use 'signal:n'"), message);
  }
}
