package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.directory.Build;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExactRunsTest extends KitFixture {

  private static final Kind<Integer, String> PLAIN =
      Kind.of("order", Integer.class, String.class).retries(1);
  private static final Kind<Integer, String> EXACT = PLAIN.exact();

  private int level = Build.LATEST_LEVEL;
  private final KitLedger ledger =
      new KitLedger(0, DAY.toMillis()) {
        @Override
        int level() {
          return level;
        }
      };

  static class Declined extends Exception {
    private static final long serialVersionUID = 1L;
    int code = 402;
    transient String connection = "open";
  }

  static final class Wordy extends Declined {
    private static final long serialVersionUID = 1L;

    @Override
    public String getMessage() {
      return connection.strip();
    }
  }

  sealed interface Answer {}

  record Yes(int votes) implements Answer {}

  record No(int votes) implements Answer {}

  static final class Counter {
    public String name = "visits";
    int count;
  }

  ExactRunsTest() {
    kit = new WorkflowKit(ledger, false, 1_000_000);
  }

  private TaskHandle<String> start(Kind<Integer, String> kind, Handler<Integer, String> handler) {
    kit.workflows().handle(kind, handler);
    TaskHandle<String> task = kit.workflows().start(kind.task(1).id("t"));
    kit.runFor(Duration.ZERO);
    return task;
  }

  private static String decline() throws Declined {
    throw new Declined();
  }

  @Test
  void theHandlerCannotCatchARepeatedName() {
    start(
        EXACT.strict(),
        (it, steps) -> {
          for (String to : List.of("ada@x.org", "bob@x.org", "ada@x.org")) {
            try {
              steps.withId(to).step("mail", () -> effects.add(to));
            } catch (Exception e) {
              effects.add("caught");
            }
          }
          return "sent";
        });

    assertContains("'mail~ada_40x.org' twice", error("t"));
    assertContains("(rule 4); give each use another id, as in steps.withId(id).step(", error("t"));
    assertEffects("ada@x.org", "bob@x.org");
  }

  @Test
  void refusesANullId() {
    start(EXACT, (it, steps) -> steps.withId((UUID) null).step(failing("pay", 0)));

    assertContains("is null", error("t"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachMonthOfASubscriptionHasItsOwnKey(boolean isExact) {
    List<String> keys = new ArrayList<>();
    start(
            isExact ? EXACT : PLAIN,
            (month, steps) -> {
              steps.step(
                  "charge",
                  String.class,
                  () -> {
                    keys.add(steps.idempotencyKey());
                    effects.add(month + "." + steps.tryNumber());
                    return steps.tryNumber() < 3 ? decline() : "paid";
                  });
              return month < 3 ? steps.continueAsNew(month + 1) : "ended";
            })
        .result();

    assertEffects("1.1", "1.2", "1.3", "2.1", "2.2", "2.3", "3.1", "3.2", "3.3");
    assertEquals(List.of(0, 0, 0, 3, 3, 3, 6, 6, 6), keys.stream().map(keys::indexOf).toList());
  }

  @Test
  void onlyAStepHasAKey() {
    start(EXACT, (it, steps) -> steps.idempotencyKey());

    assertContains("idempotencyKey() outside a step", error("t"));
  }

  @Test
  void aKeyNeedsLevel4() {
    level = Build.LEVEL_3;
    start(EXACT, (it, steps) -> steps.step("pay", String.class, steps::idempotencyKey));

    assertContains("finish the upgrade", error("t"));
  }

  @Test
  void anOpenTaskTurnsExactWhenItContinuesAsNew() {
    Kind<Integer, Integer> ship = Kind.of("ship", Integer.class, Integer.class);
    kit.workflows().handle(ship, (it, steps) -> it);
    Handler<Integer, String> handler =
        (round, steps) -> {
          steps.withId(7).run(ship.task(7));
          steps.withId(8).run(ship.task(8));
          steps.sleep(HOUR);
          effects.add(steps.isExact() + " " + steps.withId(7).childId("ship"));
          return round == 1 ? steps.continueAsNew(2) : "ended";
        };
    TaskHandle<String> task = start(PLAIN, handler);

    kit.workflows().handle(EXACT, handler);

    assertEquals("ended", task.result());
    assertEffects("false t:ship", "true t:ship~7");
  }

  @Test
  void anOpenTaskOnlyWarnsOfALoss() {
    Counter counter = new Counter();
    counter.count = 1;
    Handler<Integer, String> handler =
        (it, steps) -> {
          steps.sleep(HOUR);
          return steps.step("count", Counter.class, () -> counter).name;
        };
    TaskHandle<String> task = start(PLAIN, handler);

    kit.workflows().handle(EXACT, handler);

    assertEquals("visits", task.result());
    assertContains("count", kit.view("t").warnings().toString());
  }

  @Test
  void subtypesWithEqualFieldsNeedNames() {
    start(EXACT, (it, steps) -> steps.step("ask", Answer.class, () -> new No(1)).toString());

    assertContains("name them with @JsonTypeInfo", error("t"));
  }

  @Test
  void aLoopThatBeganLenientlyMayStillPollAnyHost() {
    AtomicInteger runs = new AtomicInteger();
    Handler<Integer, String> handler =
        (it, steps) -> {
          int run = runs.incrementAndGet();
          for (int i = 0; i < 6; i++) {
            String host = "host-" + (run + i) % 2;
            steps.withId(i).step("poll", String.class, () -> host);
            steps.sleep(HOUR);
          }
          return "ended";
        };
    TaskHandle<String> task = start(PLAIN, handler);
    kit.runFor(HOUR.multipliedBy(3));

    kit.workflows().handle(EXACT, handler);

    assertEquals("ended", task.result());
  }

  @Test
  void theFirstRunCatchesTheSameCopyAsAReplay() {
    start(
            EXACT,
            (it, steps) -> {
              try {
                return steps.step("pay", String.class, ExactRunsTest::decline);
              } catch (Declined e) {
                effects.add(e.code++ + " " + e.connection + " " + e.getStackTrace().length);
                steps.sleep(HOUR);
                return "declined";
              }
            })
        .result();

    assertEffects("402 null 0", "402 null 0");
    assertEquals(List.of(), kit.view("t").warnings());
  }

  @Test
  void aWrappedCopyShowsTheRealStack() {
    start(
        EXACT,
        (it, steps) -> {
          try {
            return steps.step("pay", String.class, ExactRunsTest::decline);
          } catch (Declined e) {
            throw new IOException("unpaid", e);
          }
        });

    assertContains("unpaid", error("t"));
    assertContains("ExactRunsTest.decline(", kit.view("t").stack().orElseThrow());
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void theStackKeepsTheFirstFailureThroughTheRunsOfItsUndo(int failingTries) {
    AtomicInteger tries = new AtomicInteger();
    Step<Void> release =
        Step.of(
                "release",
                () -> {
                  if (tries.incrementAndGet() <= failingTries) {
                    throw new IOException("closed");
                  }
                })
            .retries(2);
    start(
        EXACT.retries(0),
        (it, steps) -> {
          steps.step(Step.of("reserve", () -> {}).undo(was -> steps.step(release)));
          return steps.step("pay", String.class, ExactRunsTest::decline);
        });

    error("t");
    String[] stacks = kit.view("t").stack().orElseThrow().split("\nFirst failure:\n", -1);
    boolean isStuck = failingTries == 3;
    assertEquals(isStuck ? 2 : 1, stacks.length);
    assertEquals(isStuck, stacks[0].startsWith("java.io.IOException: closed"));
    assertContains("ExactRunsTest.decline(", stacks[stacks.length - 1]);
  }

  @Test
  void anExceptionWithoutAUsableCopyKeepsItsMessage() {
    start(
        EXACT,
        (it, steps) ->
            steps.step(
                "pay",
                String.class,
                () -> {
                  throw new Wordy();
                }));

    assertContains("open", error("t"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAnExactRunStoresHowLongAStepTook(boolean isExact) {
    start(
        isExact ? EXACT : PLAIN,
        (it, steps) -> {
          steps.step("stock", ExactRunsTest::workUntilTheClockMoves);
          try {
            return steps.step(
                Step.of(
                        "pay",
                        String.class,
                        () -> {
                          workUntilTheClockMoves();
                          return decline();
                        })
                    .finalFailure());
          } catch (Declined e) {
            return text(steps.signal("never"));
          }
        });

    assertEquals(
        isExact ? List.of("stock", "failed:pay") : List.of(),
        ledger.state().find("t").orElseThrow().record().history().entries().stream()
            .filter(it -> it.tookMillis() >= 1)
            .map(it -> it.name())
            .toList());
  }

  private static void workUntilTheClockMoves() {
    long startNanos = System.nanoTime();
    while (Duration.ofNanos(System.nanoTime() - startNanos).toMillis() == 0) {
      Thread.onSpinWait();
    }
  }
}
