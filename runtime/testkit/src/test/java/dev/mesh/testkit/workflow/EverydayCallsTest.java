package dev.mesh.testkit.workflow;

import static java.lang.System.Logger.Level.INFO;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.Interceptor;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ResourceBundle;
import org.junit.jupiter.api.Test;

/**
 * The calls of typed handlers that need a ledger or other tasks, and so are beyond the suite of
 * histories.
 */
class EverydayCallsTest extends KitFixture {
  private static final Kind<Void, String> MAIN = Kind.of("main", Void.class, String.class).exact();
  private static final Kind<Void, String> CART = Kind.of("cart", Void.class, String.class).exact();
  private static final Request<Integer, Integer> ADD =
      Request.of("add", Integer.class, Integer.class);

  record Card(String brand, boolean isValid) {}

  static final class Declined extends PermanentFailure {
    private static final long serialVersionUID = 1L;
    final int code = 51;
    final Map<String, List<Card>> cards;

    Declined(String brand) {
      super("declined");
      cards = Map.of("ada", List.of(new Card(brand, true)));
    }
  }

  private TaskHandle<String> start(Kind<Void, String> kind, Handler<Void, String> handler) {
    kit.workflows().handle(CART, EverydayCallsTest::cart);
    kit.workflows().handle(kind, handler);
    return kit.workflows().start(kind.task(null).id("t").header("user", "eve"));
  }

  private static String cart(Void none, Steps steps) {
    List<String> lines = new ArrayList<>();
    steps.listen(
        ADD,
        asked -> {
          if (asked.value() < 0) {
            asked.reject("too little");
            return;
          }
          String line = asked.headers().get("user") + " " + asked.value();
          lines.add(steps.withId(lines.size()).step("reserve", String.class, () -> line));
          asked.reply(lines.size());
        });
    return steps.until(() -> lines.size() == 3, DAY) + " " + lines;
  }

  @Test
  void aListenerOutlivesBadRequestsAndKnowsEachSender() throws Exception {
    WorkflowKit.bothWays(it -> {
      kit = it;
      TaskHandle<String> cart = start(CART, EverydayCallsTest::cart);
      Request<String, Integer> wrong = Request.of("add", String.class, Integer.class);

      assertEquals(1, cart.withHeaders(Map.of("user", "bob")).request(ADD, 5));
      assertTrue(
          assertThrows(
                  TasksException.Rejected.class, () -> cart.request(wrong, "\u20ac".repeat(2_000)))
              .isSetAside());
      assertEquals(
          "too little",
          assertThrows(TasksException.Rejected.class, () -> cart.request(ADD, -1)).reason());
      assertEquals(2, cart.request(ADD, 7));
      assertEquals("false [bob 5, null 7]", cart.result());
    });
  }

  @Test
  void tooManyListenersAreRefused() {
    start(
        MAIN,
        (none, steps) -> {
          for (int i = 0; i <= 50; i++) {
            steps.listen(Signal.of("s" + i, Void.class), any -> {});
          }
          return "listening";
        });

    assertContains("'s50' and 50 other names", error("t"));
  }

  /** Lets the first try of each step of the main task fail after its work. */
  private void loseFirstAnswers() {
    kit.intercept(
        new Interceptor() {
          @Override
          public void step(Run run, String name, Next next) throws Exception {
            next.run();
            if (run.id().equals("t") && !effects.contains(name)) {
              effects.add(name);
              throw new IOException("the answer is lost");
            }
          }
        });
  }

  @Test
  void aRepeatedTrySignalsOnceAndHasTheSameResult() {
    loseFirstAnswers();
    TaskHandle<String> main =
        start(
            MAIN,
            (none, steps) -> {
              List<Boolean> results = new ArrayList<>();
              results.add(steps.signalTask("early", "c", ADD.signal(), 0));
              steps.signalOrStart("open", CART.task(null).id("c"), ADD.signal(), 1);
              for (int i = 2; i <= 4; i++) {
                results.add(steps.withId(i).signalTask("add", "c", ADD.signal(), i));
              }
              results.add(steps.cancelTask("late", "c"));
              return results.toString();
            });

    assertEquals("[false, true, true, false, false]", main.result());
    assertEquals("true [eve 1, eve 2, eve 3]", kit.workflows().task(CART, "c").result());
  }

  @Test
  void anyTypedKindCancelsAnotherTask() {
    loseFirstAnswers();
    kit.workflows().start(Kind.of("idle", Void.class, Void.class).task(null).id("c"));
    TaskHandle<String> main =
        start(
            Kind.of("plain", Void.class, String.class).retries(0),
            (none, steps) -> steps.cancelTask("stop", "c") + " " + steps.cancelTask("again", "c"));

    assertEquals("true false", main.result());
    assertEquals(TaskStatus.CANCELLED, kit.view("c").status());
  }

  @Test
  void aTaskToStartNeedsAnId() {
    start(
        MAIN,
        (none, steps) -> {
          steps.signalOrStart("open", CART.task(null), ADD.signal(), 1);
          return "started";
        });

    assertContains("give that task an id", error("t"));
  }

  @Test
  void aKindRetriesNeitherStepNorTaskAfterANamedError() {
    start(
        MAIN.doNotRetry(IOException.class),
        (none, steps) -> {
          try {
            return steps.step(failing("pay", 1));
          } catch (IOException e) {
            effects.add("caught");
            throw new EOFException("gave up");
          }
        });

    assertContains("gave up", error("t"));
    assertEffects("pay", "caught");
  }

  @Test
  void aCallerGetsTheTypeAndTheFieldsOfAPermanentError() {
    TaskHandle<String> main =
        start(
            MAIN,
            (none, steps) ->
                steps.step(
                    "pay",
                    String.class,
                    () -> {
                      effects.add("pay");
                      throw new Declined("visa");
                    }));

    TasksException failure = assertThrows(TasksException.class, main::result);
    assertEquals(Optional.of("Declined"), failure.errorType());
    assertEquals(
        Map.of(
            "code", 51, "cards", Map.of("ada", List.of(Map.of("brand", "visa", "isValid", true)))),
        failure.errorFields());
    assertEffects("pay");
  }

  @Test
  void aParentGetsTheTypeOfAnErrorThatIsTooLargeToPassOn() {
    Kind<Void, String> pay = Kind.of("pay", Void.class, String.class).exact();
    kit.workflows()
        .handle(
            pay,
            (none, steps) -> {
              throw new Declined("x".repeat(10_000));
            });
    TaskHandle<String> main =
        start(
            MAIN,
            (none, steps) -> {
              try {
                return steps.run(pay.task(null));
              } catch (TasksException e) {
                steps.sleep(HOUR);
                return e.errorType().orElseThrow();
              }
            });

    assertEquals("Declined", main.result());
  }

  private final class Lines implements System.Logger {
    @Override
    public String getName() {
      return "lines";
    }

    @Override
    public boolean isLoggable(Level level) {
      return true;
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String line, Throwable thrown) {
      effects.add(line);
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String line, Object... values) {
      effects.add(line);
    }
  }

  @Test
  void aLoggerWritesEachLineOnce() {
    System.Logger lines = new Lines();
    start(
            MAIN,
            (none, steps) -> {
              System.Logger log = steps.logger(lines);
              log.log(INFO, "begin");
              steps.sleep(HOUR);
              steps.step("pay", () -> log.log(INFO, "pay"));
              steps.sleep(HOUR);
              log.log(INFO, "end");
              return "done";
            })
        .result();

    assertEffects("begin", "pay", "end");
  }
}
