package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keys and tenants as a typed handler meets them. */
class KeyedTasksTest extends KitFixture {

  record Account(long cents) {}

  /**
   * One change of an account.
   *
   * @param outages how often the handler fails first, after it has set the state
   * @param passOn the account that gets the same amount through a child; empty text for none
   */
  record Booking(int number, long cents, int outages, boolean sleeps, String passOn) {}

  static final class Overdrawn extends RuntimeException {
    final long lacking;

    Overdrawn(long lacking) {
      this.lacking = lacking;
    }
  }

  private static final Kind<Booking, Long> BOOK = Kind.of("book", Booking.class, Long.class);
  private static final Kind<String, String> TEXT =
      Kind.of("text", String.class, String.class).retries(0);

  private Workflows workflows = kit.workflows();

  /** The oracle is a map, to which the bookings are applied in the order of their submission. */
  @Test
  void accountsEndAsIfBookingsRanOneAfterTheOther() {
    for (long seed = 1; seed <= Long.getLong("mesh.sim.seeds", 40); seed++) {
      kit = seed % 2 == 0 ? WorkflowKit.create() : WorkflowKit.replayingEveryStep();
      workflows = kit.workflows();
      playBookings(new SplittableRandom(seed), "seed " + seed);
    }
  }

  private void playBookings(SplittableRandom random, String seed) {
    Map<Integer, Integer> outages = new HashMap<>();
    workflows.handle(BOOK, (it, steps) -> book(it, steps, outages));
    Map<String, Long> balances = new HashMap<>();
    Map<TaskHandle<Long>, Optional<Long>> expected = new LinkedHashMap<>();
    for (int number = 0; number < 30; number++) {
      String key = "account-" + random.nextInt(3);
      Booking booking =
          new Booking(
              number,
              random.nextInt(-60, 100),
              random.nextInt(3),
              random.nextBoolean(),
              random.nextInt(4) == 0 ? "sum" : "");
      TaskHandle<Long> task =
          workflows.start(
              BOOK.task(booking)
                  .key(key)
                  .tenant("t" + random.nextInt(2))
                  .with(it -> it.priority(random.nextInt(100))));
      long next = balances.getOrDefault(key, 0L) + booking.cents();
      boolean isCancelled = random.nextInt(8) == 0;
      if (isCancelled) {
        task.cancel();
      } else if (next >= 0) {
        balances.put(key, next);
        balances.merge(
            "sum", booking.passOn().isEmpty() ? 0 : Math.abs(booking.cents()), Long::sum);
      }
      expected.put(task, Optional.of(next).filter(it -> it >= 0 && !isCancelled));
      kit.runFor(Duration.ofMinutes(random.nextInt(40)));
    }
    kit.runUntilIdle();
    expected.forEach((task, balance) ->
        assertEquals(
            balance,
            task.view().result().map(it -> Long.valueOf(it.asUtf8())),
            seed + ", " + task));
    balances.forEach((key, cents) ->
        assertEquals(
            cents, workflows.key(key).stateAs(Account.class).map(Account::cents).orElse(0L), seed));
  }

  private static long book(Booking it, Steps steps, Map<Integer, Integer> outages)
      throws Exception {
    long next = steps.keyState(Account.class).map(Account::cents).orElse(0L) + it.cents();
    steps.setKeyState(new Account(next));
    if (it.sleeps()) {
      steps.sleep(HOUR);
    }
    if (next < 0) {
      throw new PermanentFailure("overdrawn");
    }
    steps.step(
        Step.of(
            "bank",
            String.class,
            () -> {
              if (outages.merge(it.number(), 1, Integer::sum) <= it.outages()) {
                throw new IOException("the bank is down");
              }
              return "ok";
            }));
    if (!it.passOn().isEmpty()) {
      steps.run(BOOK.task(new Booking(-1, Math.abs(it.cents()), 0, false, "")).key(it.passOn()));
    }
    return next;
  }

  @Test
  void aParentGetsTheExceptionOfAKeyedChildWhoseKeyGoesOn() {
    Kind<Void, Long> parent = Kind.of("parent", Void.class, Long.class);
    workflows.handle(
        TEXT,
        (text, steps) -> {
          if (text.equals("too much")) {
            throw new Overdrawn(7);
          }
          return steps.metadata().turns().tenant().orElseThrow();
        });
    workflows.handle(
        parent,
        (none, steps) -> {
          long lacking = assertThrowsAfterWaits(() -> steps.run(TEXT.task("too much").key("k")));
          assertEquals("acme", steps.run(TEXT.task("little").key("k")));
          return lacking;
        });
    assertEquals(7, workflows.start(parent.task(null).id("p").tenant("acme")).result());
    assertContains(
        "send the signal to 'k~",
        assertThrows(TasksException.class, () -> kit.signal("p:text", "go", bytes("")))
            .getMessage());
  }

  @Test
  void aCleanupLearnsWhetherItsKeyedChildHasCompleted() {
    Kind<String, String> parent = Kind.of("parent", String.class, String.class);
    workflows.handle(
        TEXT,
        (text, steps) -> {
          if (text.equals("slow")) {
            steps.sleep(DAY);
          }
          return text;
        });
    workflows.handle(
        parent,
        (text, steps) -> {
          Pending<String> child = steps.start("child", TEXT.task(text).key("k"));
          try {
            steps.sleep(DAY);
            return child.get();
          } catch (Cancelled cancel) {
            steps.uncancellable(() -> {
              try {
                String result = child.get();
                steps.step("undo", () -> effects.add("undo " + result));
              } catch (TasksException | Cancelled none) {
                effects.add("nothing of " + text);
              }
            });
            throw cancel;
          }
        });
    for (String text : List.of("quick", "slow")) {
      TaskHandle<String> task = workflows.start(parent.task(text));
      kit.runFor(HOUR);
      task.cancel();
      kit.runUntilIdle();
    }
    assertEffects("undo quick", "nothing of slow");
  }

  /** Cancels a transfer when a child has completed, and its parent has not heard of that. */
  @ParameterizedTest
  @CsvSource({"false, out, 0, 0", "false, in, -10, 10", "true, in, -10, 10"})
  void aCancelLosesNoMoney(boolean isKeyed, String child, long from, long to) {
    Kind<Long, Void> add = Kind.of("add", Long.class, Void.class);
    Kind<Void, Void> transfer = Kind.of("transfer", Void.class, Void.class);
    workflows.handle(
        add,
        (cents, steps) -> {
          steps.setKeyState(steps.keyState(Long.class).orElse(0L) + cents);
          return null;
        });
    workflows.handle(
        transfer,
        (none, steps) -> {
          if (isKeyed) {
            steps.setKeyState(-10);
            return steps.start("in", add.task(10L).key("to")).get();
          }
          steps.start("out", add.task(-10L).key("from")).get();
          try {
            return steps.start("in", add.task(10L).key("to")).get();
          } catch (Cancelled e) {
            steps.uncancellable(() -> steps.run(add.task(10L).key("from")));
            throw e;
          }
        });
    String id =
        workflows.start(isKeyed ? transfer.task(null).key("from") : transfer.task(null)).id();
    kit.runUntil(
        Long.MAX_VALUE,
        () ->
            kit.view(id).output().steps().stream()
                .anyMatch(it -> it.name().equals("child:" + child)));
    assertEquals(TaskStatus.CANCELLED, kit.cancel(id).status());
    kit.runUntilIdle();
    assertEquals(
        List.of(from, to),
        Stream.of("from", "to").map(it -> kit.key(it).stateAs(Long.class).orElse(0L)).toList());
  }

  private static long assertThrowsAfterWaits(Callable<String> call) throws Exception {
    try {
      throw new PermanentFailure("the child has returned " + call.call());
    } catch (Overdrawn e) {
      return e.lacking;
    }
  }

  @Test
  void oppositeCallsEndWithAFailureThatNamesBothKeys() {
    workflows.handle(
        TEXT,
        (other, steps) -> {
          steps.sleep(HOUR);
          return other.isEmpty() ? "done" : steps.run(TEXT.task("").key(other));
        });
    workflows.start(TEXT.task("b").key("a").id("1"));
    workflows.start(TEXT.task("a").key("b").id("1"));
    workflows.start(TEXT.task("c").key("c").id("1"));
    kit.runUntilIdle();
    List<String> failed =
        Stream.of("a~1", "b~1").filter(it -> kit.view(it).status().terminal()).toList();
    assertEquals(1, failed.size());
    assertContains("the tasks that hold 'a', 'b' wait for each other", error(failed.get(0)));
    kit.skip(failed.get(0));
    assertEquals("done", workflows.task(TEXT, failed.contains("a~1") ? "b~1" : "a~1").result());
    assertContains("needs the key 'c', which one of its ancestors holds", error("c~1"));
  }

  @Test
  void aBlockedKeyGoesOnAfterARetryOrASkip() {
    Set<String> broken = new HashSet<>(Set.of("2", "3"));
    workflows.handle(
        TEXT,
        (text, steps) -> {
          steps.setKeyState(steps.keyState(String.class).orElse("") + text);
          if (broken.contains(text)) {
            throw new IOException("down");
          }
          return text;
        });
    Stream.of("1", "2", "3", "4").forEach(it -> workflows.start(TEXT.task(it).id(it).key("k")));
    kit.runUntilIdle();
    assertEquals(
        new KeyStatus(
            "k",
            Optional.of(Bytes.utf8("\"1\"")),
            Optional.of("k~2"),
            true,
            2,
            List.of("k~3", "k~4"),
            Optional.empty()),
        kit.key("k"));
    assertEquals(
        TasksException.Code.CONFLICT,
        assertThrows(TasksException.class, () -> kit.skip("k~3")).code());
    broken.remove("2");
    kit.retry("k~2");
    kit.runUntilIdle();
    kit.skip("k~3");
    kit.runUntilIdle();
    assertEquals(Optional.of("124"), kit.key("k").stateAs(String.class));
  }

  @Test
  void debounceAndSingletonSayWhatHasHappened() {
    workflows.handle(TEXT, (text, steps) -> text);
    List<TaskHandle<String>> tasks =
        Stream.of("1", "2")
            .map(it ->
                workflows.start(
                    TEXT.task(it)
                        .id(it)
                        .key("d")
                        .with(task -> task.debounce().notBefore(kit.now().plus(HOUR)))))
            .toList();
    assertEquals(Optional.of("d~1"), tasks.get(1).view().replaces());
    assertContains(
        "task 'd~2' runs in its place",
        assertThrows(TasksException.class, tasks.get(0)::result).getMessage());
    assertEquals("2", tasks.get(1).result());
    Stream.of("1", "2")
        .forEach(it -> workflows.start(TEXT.task(it).id(it).key("s").with(Task::singleton)));
    assertEquals(Optional.of("s~1"), kit.view("s~2").supersededBy());
    kit.runUntilIdle();
    assertEquals("3", workflows.start(TEXT.task("3").key("s").with(Task::singleton)).result());
  }

  @Test
  void aStateMayHave256KiB() {
    Kind<Integer, byte[]> fill = Kind.of("fill", Integer.class, byte[].class);
    workflows.handle(
        fill,
        (size, steps) -> {
          byte[] before = steps.keyState(byte[].class).orElse(new byte[0]);
          steps.setKeyState(new byte[size]);
          return before;
        });
    workflows.start(fill.task(256 * 1024).key("k")).result();
    assertContains("262145 bytes", error(workflows.start(fill.task(256 * 1024 + 1).key("k")).id()));
    assertEquals(
        256 * 1024,
        workflows
            .start(fill.task(256 * 1024 - 1).key("k").with(it -> it.keyTtl(HOUR)))
            .result()
            .length);
    assertEquals(Optional.of(kit.now().plus(HOUR)), kit.key("k").expires());
    kit.runFor(HOUR);
    assertEquals(0, workflows.start(fill.task(1).key("k")).result().length);
  }

  @Test
  void theTimeToLiveOfAnExactKindSparesTheStateOfAnother() {
    Kind<String, String> ping = Kind.of("ping", String.class, String.class).exact();
    workflows.handle(BOOK, (it, steps) -> book(it, steps, new HashMap<>()));
    workflows.handle(ping, (text, steps) -> text);
    workflows.start(BOOK.task(new Booking(0, 42, 0, false, "")).key("k")).result();
    workflows.start(ping.task("").key("k").with(it -> it.keyTtl(HOUR))).result();
    kit.runFor(HOUR.multipliedBy(2));
    assertEquals(Optional.of(new Account(42)), kit.key("k").stateAs(Account.class));
  }

  @Test
  void aRenamedFieldOfTheStateStopsTheTask() {
    record Renamed(long euros) {}
    workflows.handle(BOOK, (it, steps) -> book(it, steps, new HashMap<>()));
    workflows.start(BOOK.task(new Booking(0, 42, 0, false, "")).key("k")).result();
    workflows.handle(TEXT, (text, steps) -> steps.keyState(Renamed.class).toString());
    assertContains(
        "cannot use the state of its key", error(workflows.start(TEXT.task("").key("k")).id()));
    assertEquals(Optional.of(new Account(42)), kit.key("k").stateAs(Account.class));
  }

  @Test
  void aTaskTakesAPermitOfEachLimit() {
    workflows.handle(TEXT, (text, steps) -> text);
    Instant start = kit.now();
    Task.Limit[] limits = {
      Task.Limit.of("day", 3, DAY),
      Task.Limit.of("cap", 1),
      Task.Limit.of("second", 1, Duration.ofSeconds(1))
    };
    List<TaskHandle<String>> tasks =
        Stream.generate(() -> workflows.start(TEXT.task("").with(it -> it.limits(limits))))
            .limit(4)
            .toList();
    kit.runFor(Duration.ofSeconds(10));
    assertEquals(3, tasks.stream().filter(it -> it.view().status().terminal()).count());
    tasks.forEach(TaskHandle::result);
    assertEquals(1, since(start).toDays());
  }

  @Test
  void refusesWhatCannotWork() {
    Task task = Task.of("text");
    Task.Limit[] five =
        Stream.of("a", "b", "c", "d", "e")
            .map(it -> Task.Limit.of(it, 1))
            .toArray(Task.Limit[]::new);
    assertEquals(
        4, task.limits(Arrays.copyOf(five, 4)).tenant("t", 100).metadata().turns().limits().size());
    Stream.<Executable>of(
            () -> task.limits(five),
            () -> task.limit("a", 2).limits(five[0]),
            () -> task.tenant("t", 101),
            () -> task.tenant("t", 0),
            task::debounce,
            () -> task.key("a:b"),
            () -> task.key("k").agree(3, 2))
        .forEach(it -> assertThrows(InvalidTaskException.class, it));
    assertEquals("b~1", task.id("1").key("a").key("b").id());
    workflows.handle(TEXT, (text, steps) -> steps.keyState(String.class).orElse(""));
    assertContains("has no key", error(workflows.start(TEXT.task("")).id()));
  }
}
