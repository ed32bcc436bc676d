package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Interceptor;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an undo and a listener inherit from the main flow. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class ScopesTest extends SagaFixture {
  private static final Signal<String> ADD = Signal.of("add", String.class);
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
  private static final ThreadLocal<Object> RESOURCE = new ThreadLocal<>();

  ScopesTest(boolean replays) {
    super(replays);
  }

  @Test
  void eachUndoHasTheVariablesOfItsCall() {
    kit.intercept(
        new Interceptor() {
          @Override
          public void run(Run run, Next next) throws Exception {
            TENANT.set("north");
            try {
              next.run();
            } finally {
              TENANT.remove();
            }
          }
        });
    start(
        EXACT,
        (it, steps) -> {
          steps.carry(TENANT);
          for (int i = 0; i < 2; i++) {
            steps
                .withId(i)
                .step(
                    failing("pay", 0)
                        .undo(was -> {
                          steps.step("refund", () -> effects.add(TENANT.get()));
                          TENANT.set("east");
                        }));
            TENANT.set("south");
          }
          return steps.signal(GO);
        });

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("pay", "pay", "south", "north");
    assertEquals(List.of(), kit.view("t").warnings());
  }

  private void interceptRuns(Callable<?> before, List<String> ends) {
    kit.intercept(
        new Interceptor() {
          @Override
          public void run(Run run, Next next) throws Exception {
            before.call();
            TENANT.set(TENANT.get() == null ? "north" : "nested");
            try {
              next.run();
              ends.add("result");
            } catch (IllegalArgumentException e) {
              ends.add("failure");
              throw new PermanentFailure("invalid");
            } catch (Exception e) {
              ends.add("failure");
              throw e;
            } finally {
              TENANT.remove();
            }
          }
        });
  }

  private Step<String> lostCharge(Steps steps) {
    return Step.of(
            "charge",
            String.class,
            () -> {
              effects.add("+" + TENANT.get());
              throw new IOException("no answer");
            })
        .retries(0)
        .undo(was -> steps.step("refund", () -> effects.add("-" + TENANT.get())));
  }

  private void chargeInVain(Steps steps) throws Exception {
    try {
      steps.step(lostCharge(steps));
    } catch (IOException lost) {
      steps.publish("unpaid");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"cancel", "failure", "translated", "return", "continue"})
  void undosRunInsideTheInterceptors(String ending) {
    interceptRuns(() -> "", new ArrayList<>());
    Kind<Boolean, String> kind = Kind.workflow("order", Boolean.class, String.class);
    kit.workflows()
        .handle(
            kind,
            (isFirst, steps) -> {
              if (!isFirst) {
                return "";
              }
              chargeInVain(steps);
              return switch (ending) {
                case "cancel" -> steps.signal(GO);
                case "failure" -> throw new PermanentFailure("sold out");
                case "translated" -> throw new IllegalArgumentException();
                case "continue" -> steps.continueAsNew(false);
                default -> "";
              };
            });
    kit.workflows().start(kind.task(true).id("t"));
    kit.runFor(HOUR);
    if (ending.equals("cancel")) {
      cancel();
    }

    assertEffects("+north", "-north");
  }

  @Test
  void anUndoGetsTheValueThatAnInterceptorCarriesNow() {
    List<Object> open = new ArrayList<>();
    kit.intercept(
        new Interceptor() {
          @Override
          public void run(Run run, Next next) throws Exception {
            Object mine = new Object();
            open.add(mine);
            try {
              run.carry(RESOURCE, mine);
              next.run();
            } finally {
              open.remove(mine);
            }
          }
        });
    start(
        EXACT,
        (it, steps) -> {
          steps.step(
              Step.of("charge", () -> {})
                  .undo(was ->
                      steps.step(
                          "refund", () -> effects.add("open: " + open.contains(RESOURCE.get())))));
          return steps.signal(GO);
        });
    cancel();

    assertEffects("open: true");
  }

  @Test
  void anInterceptorSeesNoResultOfUndos() {
    List<String> ends = new ArrayList<>();
    interceptRuns(() -> "", ends);
    start(EXACT, (it, steps) -> "" + steps.step(lostCharge(steps).finalFailure()));
    kit.runFor(HOUR);

    assertEffects("+north", "-north");
    assertEquals(Set.of("failure"), Set.copyOf(ends));
  }

  @Test
  void undosWaitForAnInterceptorThatFails() {
    kit = WorkflowKit.create().checks(false); // a dry replay would get the failure
    List<String> ends = new ArrayList<>();
    interceptRuns(
        () -> {
          if (ends.equals(List.of("result"))) {
            ends.add("refusal");
            throw new IOException("no tenants");
          }
          return "";
        },
        ends);
    TaskHandle<String> task =
        start(
            EXACT,
            (it, steps) -> {
              chargeInVain(steps);
              return "done";
            });

    assertEquals("done", task.result());
    assertEquals(List.of("result", "refusal", "result"), ends);
    assertEffects("+north", "-north");
  }

  @Test
  void aCancelReachesAListenerWhileTheMainFlowDrivesAShieldedChild() {
    kit.workflows()
        .handle(FLIGHT, (it, steps) -> steps.step(booking(steps, "seat", 0)) + steps.signal(GO));
    start(
            EXACT,
            (it, steps) -> {
              steps.listen(ADD, item -> steps.start("item", FLIGHT.task(null)).get());
              steps.uncancellable(() -> {
                Pending<String> own = steps.start("own", FLIGHT.task(null));
                steps.sleep(HOUR.dividedBy(2));
                own.signal(GO.name(), "on");
                own.get();
              });
              return steps.signal(GO);
            })
        .signal(ADD, "lamp");
    kit.runFor(Duration.ZERO);

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEquals(TaskStatus.COMPLETED, kit.view("t:own").status());
    assertEffects("seat", "seat", "unseat");
  }

  @Test
  void anUndoTakesOneSignalOfAListener() {
    TaskHandle<String> task =
        start(
            EXACT,
            (it, steps) -> {
              steps.listen(ADD, item -> effect(steps, "heard-" + item));
              steps.step(
                  failing("ship", 0).undo(was -> effect(steps, "took-" + steps.signal(ADD))));
              steps.unwind();
              return steps.signal(GO);
            });
    task.signal(ADD, "one");
    task.signal(ADD, "two");
    task.signal(GO, "done");

    assertEquals("done", task.result());
    assertEffects("ship", "took-one", "heard-two");
  }

  @Test
  void aFailedListenerWarnsOfTheShieldThatItCuts() {
    start(
            EXACT,
            (it, steps) -> {
              steps.listen(
                  ADD,
                  item -> {
                    throw new PermanentFailure("declined");
                  });
              steps.uncancellable(() -> steps.sleep(HOUR));
              return "";
            })
        .signal(ADD, "monday");

    assertContains("declined", error("t"));
    assertContains("listener of 'add'", kit.view("t").warnings().toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedListenerWarnsOnlyOfASkippedCleanup(boolean cleansUp) {
    start(
            EXACT,
            (it, steps) -> {
              Listener.Handle listener =
                  steps.listen(
                      ADD,
                      item -> {
                        throw new PermanentFailure("declined");
                      });
              try (listener) {
                return steps.signal(GO);
              } finally {
                if (cleansUp) {
                  steps.uncancellable(() -> effect(steps, "free"));
                }
              }
            })
        .signal(ADD, "monday");

    assertContains("declined", error("t"));
    assertEquals(cleansUp, kit.view("t").warnings().toString().contains("listener of 'add'"));
  }
}
