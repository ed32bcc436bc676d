package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The kit's checks find typical mistakes, and never fail a program that keeps the rules. */
class ChecksTest {
  private static final List<Object> WORLD = new ArrayList<>();
  private static final Map<String, Integer> SETTINGS = new HashMap<>(Map.of("price", 5));
  private static final ThreadLocal<Integer> TENANT = new ThreadLocal<>();
  private static final Kind<String, String> ECHO = kind("again").exact();

  private interface Program {
    void run(Steps steps) throws Exception;
  }

  private record Order(UUID key, List<Object> lines) {}

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class);
  }

  private static void handle(WorkflowKit kit, Kind<String, String> kind, Program program) {
    kit.workflows()
        .handle(
            kind,
            (payload, steps) -> {
              program.run(steps);
              return "";
            });
  }

  private static void run(WorkflowKit kit, Program program) {
    WORLD.clear();
    handle(kit, kind("it").exact(), program);
    kit.workflows().start(kind("it").task("")).result();
  }

  private static void send(Steps steps, Object id, Object what) throws Exception {
    steps.withId(id.toString()).step("send", () -> WORLD.add(what));
  }

  private static void assertFinds(String pattern, Executable test) {
    String message = assertThrows(AssertionError.class, test).getMessage();
    assertTrue(Pattern.compile(pattern).matcher(message).find(), message);
  }

  private static void uuidOutside(Steps steps) throws Exception {
    send(steps, 1, new Order(UUID.randomUUID(), WORLD));
  }

  @Test
  void aBareKitNamesTheRuleTheCallAndBothValues() {
    WorkflowKit kit = WorkflowKit.create();
    assertFinds(
        "rule 1 .*'capture 1.key' of 'send~1' was .{36}, but in a replay it was .{36}",
        () -> run(kit, ChecksTest::uuidOutside));
    assertFinds(
        "world\\): the input 'capture 1.0'",
        () -> run(kit, it -> send(it, 1, List.of(UUID.randomUUID()))));
    Program branchOnTheDay = it -> send(it, kit.now().getEpochSecond() / 86_400, 1);
    assertFinds("called 'send~\\d+', but in a replay it called", () -> run(kit, branchOnTheDay));
    Program shrinkingQuery =
        steps -> {
          for (String name : Stream.of("a", "b").filter(it -> !WORLD.contains(it)).toList()) {
            send(steps, name, name);
          }
        };
    assertFinds("called 'send~a', but in a replay it failed", () -> run(kit, shrinkingQuery));
    kit.workflows()
        .handle(
            ECHO,
            (payload, steps) -> {
              int[] total = {0};
              steps.step("price", () -> total[0] = 42);
              return "" + total[0];
            });
    assertFinds(
        "rule 2 .*returned .*42.*in a replay it returned .*0",
        () -> kit.workflows().start(ECHO.task("")).result());
  }

  private static void assertOneEffect(Program program) throws Exception {
    WorkflowKit.bothWays(kit -> {
      run(kit, program);
      assertEquals(List.of(1), WORLD);
    });
  }

  @Test
  void theOwnAssertionsFindWhatStepsLeaveInMemory() {
    Program fillsAList =
        steps -> {
          List<Integer> lines = new ArrayList<>();
          steps.step("add", () -> lines.add(7));
          steps.step("bill", () -> WORLD.add(lines.size()));
        };
    Program changesItsArgument =
        steps -> {
          Order order = new Order(steps.uuid(), new ArrayList<>());
          steps.step("add", () -> order.lines().add(1));
          steps.step("bill", () -> WORLD.addAll(order.lines()));
        };
    Program changesThenSleeps =
        steps -> {
          int[] cents = {100};
          steps.step("discount", () -> cents[0] = 1);
          steps.sleep(Duration.ofMinutes(1));
          steps.step("charge", () -> WORLD.add(cents[0]));
        };
    Program setsAThreadLocal =
        steps -> {
          TENANT.remove();
          steps.step("who", () -> TENANT.set(1));
          steps.step("query", () -> WORLD.add(TENANT.get()));
        };
    Program hasStateInAnObject =
        steps -> {
          AtomicInteger cart = new AtomicInteger();
          steps.step("add", Integer.class, cart::incrementAndGet);
          steps.step("pay", () -> WORLD.add(cart.get()));
        };
    Program hasAToolWithState =
        steps -> {
          List<String> cart = new ArrayList<>();
          List<Callable<Boolean>> tools =
              List.of(() -> cart.add("book"), () -> WORLD.add(cart.size()));
          for (int turn : List.of(0, 1)) {
            int tool = steps.withId(turn).step("model", Integer.class, () -> turn);
            steps.withId(turn).step("tool", Boolean.class, tools.get(tool));
          }
        };
    for (Program it :
        List.of(
            fillsAList,
            changesItsArgument,
            changesThenSleeps,
            setsAThreadLocal,
            hasStateInAnObject,
            hasAToolWithState)) {
      assertFinds("passes straight", () -> assertOneEffect(it));
    }
    Program hasAnEffectOutside =
        steps -> {
          WORLD.add(1);
          steps.step("a", () -> {});
        };
    assertFinds("\\[1, 1]", () -> assertOneEffect(hasAnEffectOutside));
  }

  static final class Handlers implements Consumer<WorkflowKit> {
    @Override
    public void accept(WorkflowKit kit) {
      handle(
          kit,
          kind("set").exact(),
          steps -> {
            for (String name : Set.of("abcdefghijklmnopqrstuvwxyz".split(""))) {
              send(steps, name, name);
            }
            // Two JVMs can agree on the order of one set by chance, but hardly on that of many
            // sizes.
            for (int size = 100; size < 110; size++) {
              send(
                  steps,
                  size
                      + "-"
                      + Set.copyOf(IntStream.range(0, size).map(it -> 2 * it).boxed().toList())
                          .iterator()
                          .next(),
                  1);
            }
          });
      handle(
          kit,
          kind("global").exact(),
          steps -> {
            steps.step("login", () -> SETTINGS.put("token", 7));
            steps.startDetached("call", ECHO.task("token " + SETTINGS.get("token")));
          });
      handle(kit, kind("setting").exact(), it -> send(it, 1, SETTINGS.get("price")));
    }
  }

  @Test
  void aNewProcessFindsSetsAndStaticFields() {
    WorkflowKit kit = WorkflowKit.create();
    new Handlers().accept(kit);
    for (String name : List.of("set", "global", "setting")) {
      kit.workflows().start(kind(name).task("")).result();
    }
    assertFinds(
        "\\A.*called 'send~.*\n.*token 7.*token null.*\\z",
        () -> kit.replayInNewProcess(Handlers.class));
  }

  @Test
  void otherKindsAreCheckedOnRequestAndAnInputCanBeExempt() {
    run(WorkflowKit.create().checks(false), ChecksTest::uuidOutside);
    run(WorkflowKit.create().exempt("send"), ChecksTest::uuidOutside);
    run(WorkflowKit.create().exempt("send", "capture 1.key"), ChecksTest::uuidOutside);
    assertFinds(
        "rule 1",
        () -> run(WorkflowKit.create().exempt("send", "capture 2"), ChecksTest::uuidOutside));
    WorkflowKit kit = WorkflowKit.create();
    handle(kit, kind("old"), ChecksTest::uuidOutside);
    kit.workflows().start(kind("old").task("")).result();
    assertFinds("rule 1", () -> kit.checks(true).workflows().start(kind("old").task("")).result());
  }

  @Test
  void noDrawnProgramThatKeepsTheRulesFailsACheck() throws Exception {
    for (int seed = 0; seed < Integer.getInteger("seeds", 30); seed++) {
      List<Integer> plan = new SplittableRandom(seed).ints(1 + seed % 10, 0, 9).boxed().toList();
      WorkflowKit.bothWays(kit -> {
        handle(kit, ECHO, it -> it.sleep(Duration.ofSeconds(1)));
        run(kit, it -> playCorrectly(it, plan));
        assertEquals(plan.stream().filter(it -> it < 3).count(), WORLD.size(), plan::toString);
      });
    }
  }

  @Test
  void aRunMayEndRightAfterTheSignalThatHasWokenIt() throws Exception {
    Signal<String> go = Signal.of("go", String.class);
    WorkflowKit.bothWays(kit -> {
      kit.workflows().handle(ECHO, (payload, steps) -> steps.signal(go));
      var task = kit.workflows().start(ECHO.task(""));
      kit.runUntilIdle();
      task.signal(go, "now");
      assertEquals("now", task.result());
    });
  }

  private static void playCorrectly(Steps steps, List<Integer> plan) throws Exception {
    List<Object> shared = WORLD;
    List<String> seen = new ArrayList<>();
    Order own = new Order(steps.uuid(), new ArrayList<>());
    AtomicInteger count = new AtomicInteger();
    System.Logger log = System.getLogger("drawn");
    long token = steps.token();
    for (int call : plan) {
      String before = seen.toString();
      long latest = steps.token();
      Callable<UUID> work =
          () -> {
            log.log(System.Logger.Level.TRACE, before + seen + token + latest);
            own.lines().add(Math.random());
            shared.add(count.incrementAndGet());
            return UUID.randomUUID();
          };
      var named = steps.withId(seen.size());
      Object result = call;
      try {
        switch (call) {
          case 0 -> result = named.step("a", UUID.class, work);
          case 1 -> result = named.step(Step.of("b", UUID.class, work).atMostOnce());
          case 2 -> named.start(Step.of("c", UUID.class, work));
          case 3 ->
              named.step(
                  Step.of("d", Integer.class, () -> Integer.valueOf("" + Math.random()))
                      .retries(1));
          case 4 -> result = named.run(ECHO.task(before));
          case 5 -> named.start("e", ECHO.task(before));
          case 6 -> result = steps.signal(Signal.of("never", String.class), Duration.ofSeconds(3));
          case 7 -> result = steps.now();
          default -> steps.sleep(Duration.ofSeconds(5));
        }
      } catch (NumberFormatException e) {
        result = e.getMessage();
      }
      seen.add(result.toString());
    }
  }
}
