package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskStream;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Replies, streams, large values, tags, repairs and votes, as a user's test sees them. */
class AgentCallsTest extends KitFixture {
  private static final Kind<String, String> CHAT = Kind.of("chat", String.class, String.class);
  private static final Request<Integer, Integer> ADD =
      Request.of("add", Integer.class, Integer.class);

  private final Workflows workflows;

  AgentCallsTest() {
    kit = WorkflowKit.replayingEveryStep();
    workflows = kit.workflows();
  }

  private TaskHandle<String> start(Handler<String, String> handler) {
    workflows.handle(CHAT, handler);
    return workflows.start(CHAT.task("hello"));
  }

  private static void assertRefused(Code code, Executable call) {
    assertEquals(code, assertThrows(TasksException.class, call).code());
  }

  @Test
  void eachRequestIdGetsOneReplyOrTheEnd() {
    TaskHandle<String> sum =
        start((any, steps) -> {
          int total = 0;
          while (total < 10) {
            var asked = steps.request(ADD);
            total += asked.value();
            steps.sleep(HOUR);
            asked.reply(total);
          }
          return "full";
        });
    assertEquals(3, sum.request(ADD, 3, "a"));
    assertThrows(TimeoutException.class, () -> sum.request(ADD, 7, "b", HOUR.minusSeconds(1)));
    assertRefused(Code.CONFLICT, () -> sum.request(ADD, 4, "a"));
    assertEquals(
        TaskStatus.COMPLETED,
        assertThrows(TasksException.NoReply.class, () -> sum.request(ADD, 1)).status());
    assertEquals(List.of(10, 3), List.of(sum.request(ADD, 7, "b"), sum.request(ADD, 3, "a")));
  }

  @Test
  void aSignalStartsItsTaskOnlyIfNoneIsOpen() {
    workflows.handle(
        CHAT, (name, steps) -> name + steps.signal(ADD.signal()) + steps.signal(ADD.signal()));
    BiFunction<String, Integer, TaskHandle<String>> send =
        (name, value) ->
            workflows.signalOrStart(CHAT.task(name).id("t"), ADD.signal(), value, name);
    TaskHandle<String> task = send.apply("a", 1);
    assertContains(
        "can never go on", assertThrows(AssertionError.class, task.stream()::next).getMessage());
    assertEquals("a12", send.apply("b", 2).result());
    assertEquals("a12", send.apply("b", 2).result());
    assertEquals(TaskStatus.QUEUED, send.apply("c", 3).view().status());
    assertEquals("c34", send.apply("d", 4).result());
  }

  @Test
  void aReaderDropsTheTextOfAStepThatRunsAgain() {
    TaskHandle<String> chat =
        start((any, steps) -> {
          steps.step("greet", () -> steps.emit("Grüße, "));
          steps.step(
              "name",
              () -> {
                effects.add("name");
                steps.emit("try " + effects.size());
              });
          steps.signal("end");
          steps.emit("!");
          return effect(steps, "last");
        });
    TaskStream live = chat.stream();
    assertTrue(live.next());
    assertEquals("Grüße, try 1", live.text());
    TaskStream resumed = chat.stream(live.position());
    chat.repair(TaskRepair.rerunFrom("name"));
    kit.signal(chat.id(), "end", bytes(""));
    assertEquals("Grüße, try 2!", live.readToEnd());
    assertEquals("try 2!", resumed.readToEnd());
    assertEquals(Optional.of(TaskStatus.COMPLETED), live.end());
    assertFalse(live.next() || live.hasGap());
  }

  @Test
  void aLateReaderOfALongStreamLearnsOfTheGap() {
    TaskStream late =
        start(
            (any, steps) -> {
              IntStream.range(0, 80).forEach(it -> steps.emit(new byte[64 * 1024]));
              steps.emit("end");
              return "";
            })
            .stream();
    assertTrue(late.readToEnd().endsWith("end") && late.hasGap());
  }

  @Test
  void theLargestValuePassesEveryDoor() {
    byte[] largest = new byte[LargeValue.MAX_BYTES];
    new Random(1).nextBytes(largest);
    Kind<byte[], byte[]> outer = Kind.of("outer", byte[].class, byte[].class);
    Kind<byte[], byte[]> inner = Kind.of("inner", byte[].class, byte[].class);
    Signal<byte[]> same = Signal.of("same", byte[].class);
    workflows.handle(inner, (value, steps) -> steps.step("copy", () -> value));
    workflows.handle(
        outer,
        (value, steps) -> {
          assertArrayEquals(value, steps.signal(same));
          return steps.run(inner.task(value).key("k"));
        });
    for (byte[] value :
        List.of(largest, LargeValue.of(Bytes.utf8("absent")).reference().toArray())) {
      TaskHandle<byte[]> task = workflows.start(outer.task(value));
      task.signal(same, value);
      assertArrayEquals(value, task.result());
    }
    assertRefused(Code.TOO_LARGE, () -> workflows.start(outer.task(new byte[largest.length + 1])));
  }

  @Test
  void listsFindTasksAndChildrenByTheirTags() {
    workflows.handle(
        CHAT,
        (name, steps) -> {
          steps.tag("stage", name);
          steps.publish(name);
          return name.equals("parent") ? steps.run(CHAT.task("child")) : "";
        });
    workflows.start(CHAT.task("parent").id("t").tag("customer", "Zoë = 1"));
    workflows.start(CHAT.task("child").tag("customer", "Zoë"));
    TaskSearch hers = TaskSearch.all().tag("customer", "Zoë = 1").withState().limit(1);
    TaskPage first = workflows.search(hers);
    assertEquals(Map.of("customer", "Zoë = 1", "stage", "parent"), first.tasks().get(0).tags());
    TaskPage second = workflows.search(hers.after(first.next().orElseThrow()));
    assertEquals(Optional.of(Bytes.utf8("\"child\"")), second.tasks().get(0).view().state());
    assertEquals(second, workflows.search(hers.tag("stage", "child")));
  }

  @Test
  void aKindKeepsItsTasksForItsRetention() {
    workflows.handle(CHAT.retention(DAY), (name, steps) -> name);
    TaskHandle<String> task = workflows.start(CHAT.task("kept"));
    kit.runFor(DAY.minus(HOUR));
    assertEquals("kept", task.result());
    kit.runFor(HOUR.multipliedBy(2));
    assertThrows(TasksException.class, task::view);
    assertRefused(Code.INVALID, () -> CHAT.retention(Duration.ofMillis(999)));
  }

  @Test
  void anOperatorDropsASignalCopiesATaskAndDeletesIt() {
    TaskHandle<String> task =
        start((any, steps) -> effect(steps, "a") + steps.signal(ADD.signal()) + effect(steps, "b"));
    kit.queueSignal(task.id(), "add", "bad", bytes("{"));
    task.signal(ADD.signal(), 1);
    assertContains("cannot use 'signal:add'", error(task.id()));
    assertTrue(task.history(0).entries().stream().anyMatch(it -> it.value().asUtf8().equals("{")));
    task.repair(TaskRepair.dropSignal("signal:add"));
    kit.retry(task.id());
    assertEquals("a1b", task.result());
    TaskRepair.Plan plan = task.planRepair(TaskRepair.copyFrom("b"));
    assertEquals(List.of("b"), plan.again());
    assertRefused(Code.CONFLICT, () -> task.repair(TaskRepair.copyFrom("a").check(plan.check())));
    task.repair(TaskRepair.copyFrom("b").check(plan.check()));
    assertEquals("a1b", workflows.task(CHAT, plan.task()).result());
    assertEffects("a", "b", "b");
    task.repair(TaskRepair.delete());
    assertRefused(Code.NOT_FOUND, task::view);
  }

  @Test
  void aVoteWithTooFewAnswersExpires() {
    Instant start = kit.now();
    TaskHandle<String> task =
        start((question, steps) -> {
          Vote.Result result =
              steps.vote("ok", Vote.of(question, 2, List.of("ada", "bob", "eve"), DAY));
          return result.status() + " " + result.votes();
        });
    String vote = task.id() + ":ok";
    kit.vote(vote, "ada", true);
    kit.vote(vote, "ada", true);
    assertRefused(Code.CONFLICT, () -> kit.vote(vote, "ada", false));
    assertRefused(Code.INVALID, () -> kit.vote(vote, "mallory", true));
    assertEquals("EXPIRED {ada=true}", task.result());
    assertEquals(DAY.toMinutes(), since(start).toMinutes());
    assertRefused(Code.CONFLICT, () -> kit.vote(vote, "bob", true));
  }

  @Test
  void callsThatCannotWorkFailTheTaskWithTheReason() {
    Map<String, Consumer<TaskContext>> calls =
        Map.of(
            "65537 bytes", it -> it.emit(new byte[64 * 1024 + 1]),
            "262145 bytes", it -> it.reply(it.nextSignal("add"), new byte[256 * 1024 + 1]),
            "only to a signal that it has taken", it -> it.reply(it.nextSignal("add"), bytes("1")),
            "not the name of a tag", it -> it.tag("a b", "c"),
            "has 0 characters", it -> it.tag("a", null),
            "17 tags", it -> IntStream.range(0, 17).forEach(number -> it.tag("t" + number, "x")));
    calls.forEach((why, call) ->
        assertContains(
            why,
            error(
                start(
                        (any, steps) -> {
                          call.accept(steps);
                          return "";
                        })
                    .id())));
  }
}
