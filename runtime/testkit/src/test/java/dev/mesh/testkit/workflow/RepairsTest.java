package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What repairs and retries refuse, warn of and put right. {@link RepairSimulationTest} draws more.
 */
class RepairsTest extends KitFixture {
  private static final Kind<String, String> PARENT =
      Kind.of("parent", String.class, String.class).retries(0);
  private static final Kind<String, String> CHILD =
      Kind.of("child", String.class, String.class).retries(0);

  private final Workflows workflows = kit.workflows();

  private TaskHandle<String> start() {
    TaskHandle<String> task = workflows.start(PARENT.task("").id("p"));
    kit.runFor(Duration.ZERO);
    return task;
  }

  private void shielded(Steps steps, String name) throws Exception {
    steps.uncancellable(() -> effect(steps, name));
  }

  /** Returns the warnings of a plan, or its refusal. */
  private String verdict(String id, TaskRepair repair) {
    try {
      return "plan " + workflows.task(PARENT, id).planRepair(repair).warnings();
    } catch (TasksException e) {
      return "refused " + e.getMessage();
    }
  }

  /** In a program, {@code !} is a step that fails and is caught, and {@code *} is uncancellable. */
  @ParameterizedTest
  @CsvSource({
    "a b! *c, b, refused task 'p' has compensated with 'c'",
    "a b! *c, a, plan [undone steps run again under the same task id",
    "a b! *c, c, plan []",
    "a b *c, b, plan [if 'c' has undone",
    "a b *c fail, b, refused task 'p' has compensated with 'c'",
    "a *b! *c, b, refused task 'p' has compensated with 'c'",
    "a b! *c d e! *f, c, refused task 'p' has compensated with 'f'",
    "a *b c, b, plan []",
    "a b *c d, b, plan [if 'c' has undone",
    "a b! c, b, plan [if 'c' has undone",
    "a b c, b, plan []"
  })
  void aRerunDoesNotGoOnFromUndoneWork(String program, String from, String expected) {
    workflows.handle(
        PARENT,
        (none, steps) -> {
          for (String word : program.split(" ", -1)) {
            if (word.equals("fail")) {
              throw new PermanentFailure("the handler gives up");
            }
            DurableSteps.Action step =
                () -> steps.step(failing(word.replaceAll("\\W", ""), word.endsWith("!") ? 1 : 0));
            try {
              if (word.startsWith("*")) {
                steps.uncancellable(step);
              } else {
                step.run();
              }
            } catch (IOException e) {
              steps.progress(e.getMessage());
            }
          }
          return "";
        });
    start();
    assertContains(expected, verdict("p", TaskRepair.rerunFrom(from)));
    assertContains("plan", verdict("p", TaskRepair.rerunFrom(from).force(true)));
    assertContains(expected.substring(0, 4), verdict("p", TaskRepair.copyFrom(from)));
  }

  private void handleOrder() {
    workflows.handle(
        PARENT,
        (none, steps) -> {
          effect(steps, "charge");
          try {
            effect(steps, "ship");
            steps.sleep(HOUR);
            return "delivered";
          } catch (Cancelled e) {
            shielded(steps, "refund");
            throw e;
          }
        });
  }

  @ParameterizedTest
  @CsvSource({"false, charge ship ship", "true, charge ship ship refund"})
  void onlyAForcedCopyUndoesTheWorkOfItsOriginal(boolean isForced, String expected) {
    handleOrder();
    TaskHandle<String> order = start();
    order.result();
    String copy = order.repair(TaskRepair.copyFrom("ship").force(isForced)).task();
    kit.runFor(Duration.ZERO);
    kit.cancel(copy);
    kit.runUntilIdle();
    assertEffects(expected.split(" "));
    assertEquals(isForced ? 1 : 0, found(TaskSearch.all().idPrefix(copy + ":cleanup")).size());
  }

  @Test
  void aForcedRerunGoesOnAfterACleanupAndKeepsItsWarning() {
    handleOrder();
    TaskHandle<String> order = start();
    order.cancel();
    kit.runUntilIdle();
    assertContains("refused", verdict("p", TaskRepair.rerunFrom("ship")));
    order.repair(TaskRepair.rerunFrom("ship").force(true));
    assertEquals("delivered", order.result());
    assertContains("the repair is forced", order.view().warnings().get(0));
  }

  @Test
  void aRerunWaitsUntilItsCancelledChildHasCleanedUp() {
    workflows.handle(
        CHILD,
        (none, steps) -> {
          try {
            effect(steps, "reserve");
            steps.sleep(HOUR);
            return "";
          } catch (Cancelled e) {
            steps.uncancellable(() -> steps.sleep(Duration.ofMinutes(1)));
            shielded(steps, "release");
            throw e;
          }
        });
    workflows.handle(PARENT, (none, steps) -> steps.start("c", CHILD.task("")).get());
    TaskHandle<String> parent = start();
    parent.repair(TaskRepair.rerunFrom("c"));
    kit.runFor(Duration.ZERO);
    assertContains("1 child to clean up", parent.view().why().orElseThrow());
    kit.runFor(Duration.ofMinutes(2));
    assertEffects("reserve", "release", "reserve");
  }

  @Test
  void aParentNeverKeepsAnOldResultInSilence() {
    workflows.handle(CHILD, (none, steps) -> effect(steps, "price"));
    workflows.handle(
        PARENT,
        (none, steps) -> {
          String price = steps.start("c", CHILD.task("")).get();
          steps.sleep(HOUR);
          return price;
        });
    TaskHandle<String> parent = start();
    TaskRepair again = TaskRepair.rerunFrom("price");
    assertContains("refused", verdict("p:c", again));
    assertContains("run task 'p' again from 'c'", verdict("p:c", again));
    parent.result();
    assertContains("plan [the parent 'p' keeps the earlier outcome", verdict("p:c", again));
    parent.repair(TaskRepair.rerunFrom("c"));
    assertContains("plan [task 'p:c' is no child of the present run", verdict("p:c", again));
  }

  @Test
  void theRetryOfAChildWarnsOnceItsParentHasGoneOn() {
    workflows.handle(CHILD, (none, steps) -> steps.step(failing("deposit", 9)));
    workflows.handle(PARENT, (none, steps) -> steps.start("c", CHILD.task("")).get());
    TaskHandle<String> parent = start();
    assertEquals(List.of(), kit.view("p:c").warnings());
    parent.repair(TaskRepair.rerunFrom("c"));
    assertContains(
        "only if you retry the task: task 'p' has gone on without",
        kit.view("p:c").warnings().get(0));
    assertContains("task 'p' has gone on without", kit.retry("p:c").warnings().get(0));
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aRerunWarnsOfSuccessors(boolean isLate) {
    workflows.handle(PARENT, (none, steps) -> effect(steps, "build"));
    workflows.handle(CHILD, (none, steps) -> "");
    workflows.start(PARENT.task("").id("p"));
    if (isLate) {
      kit.runUntilIdle();
    }
    workflows.start(CHILD.task("").id("deploy").with(it -> it.after("p"))).result();
    assertContains("successors such as 'deploy'", verdict("p", TaskRepair.rerunFrom("build")));
  }

  @Test
  void theUrlHearsOfEachEndInOrder() {
    handle(
        "notify",
        steps -> {
          String body = text(steps.step("body", () -> new byte[0]));
          steps.sleep(body.contains("failed") ? HOUR : Duration.ZERO);
          return effects.add(body.replaceAll(".*:\"|\"}", ""));
        });
    workflows.handle(PARENT, (none, steps) -> steps.step(failing("work", 1)));
    TaskHandle<String> task =
        workflows.start(
            PARENT.task("").id("p").with(it -> it.notifyUrl(URI.create("http://shop.invalid/"))));
    kit.runFor(Duration.ZERO);
    kit.retry("p");
    kit.runUntilIdle();
    task.repair(TaskRepair.rerunFrom(""));
    kit.runUntilIdle();
    assertEffects("work", "work", "failed", "completed", "work", "completed");
  }

  @Test
  void aRerunTakesBackTheStateAndTheTagsAndKeepsTheEarlierRun() {
    workflows.handle(
        PARENT,
        (generation, steps) -> {
          if (generation.isEmpty()) {
            steps.tag("customer", "ada");
            return steps.continueAsNew("second");
          }
          effect(steps, "pack");
          steps.sleep(HOUR);
          steps.tag("shipped", "yes");
          steps.publish("shipped");
          return effect(steps, "mail");
        });
    TaskHandle<String> task = start();
    task.result();
    task.repair(TaskRepair.rerunFrom("sleep:1"));
    assertEquals(Optional.empty(), task.state(String.class));
    assertEquals(List.of(), found(TaskSearch.all().tag("shipped", "yes")));
    assertEquals(List.of("p"), found(TaskSearch.all().tag("customer", "ada")));
    String earlier = found(TaskSearch.all().idPrefix("p:earlier")).get(0);
    assertEquals("mail", workflows.task(PARENT, earlier).result());
    assertContains("only the record", verdict(earlier, TaskRepair.rerunFrom("")));
  }

  private List<String> found(TaskSearch search) {
    return workflows.search(search).tasks().stream().map(it -> it.view().id()).toList();
  }

  @Test
  void aRerunWarnsOfAStepAtWorkAndOfARepairedPredecessor() {
    List<String> verdicts = new ArrayList<>();
    workflows.handle(CHILD, (none, steps) -> effect(steps, "price"));
    workflows.handle(
        PARENT,
        (none, steps) -> {
          effect(steps, "reserve");
          steps.step("charge", () -> verdicts.add(verdict("p", TaskRepair.rerunFrom("reserve"))));
          return "";
        });
    TaskHandle<String> price = workflows.start(CHILD.task("").id("price"));
    workflows.start(PARENT.task("").id("p").with(it -> it.after("price"))).result();
    assertContains("step 'charge' has begun", verdicts.get(0));
    assertEquals("plan []", verdict("p", TaskRepair.rerunFrom("reserve")));
    kit.runFor(HOUR);
    price.repair(TaskRepair.rerunFrom(""));
    assertContains("got from task 'price'", verdict("p", TaskRepair.copyFrom("reserve")));
  }

  @Test
  void noFailedChildOutlivesItsParentInSilence() {
    workflows.handle(
        CHILD, (none, steps) -> effect(steps, "charge") + steps.step(failing("ship", 9)));
    workflows.handle(PARENT, (none, steps) -> steps.start("c", CHILD.task("")).get());
    TaskHandle<String> parent = workflows.start(PARENT.task("").id("p"));
    kit.signal("p", "unread", bytes("1"));
    kit.runUntilIdle();
    assertContains("the failed task 'p:c'", verdict("p", TaskRepair.rerunFrom("c")));
    assertContains(
        "not taken 1 of its signals", "" + parent.repair(TaskRepair.delete()).warnings());
    assertContains("task 'p' has gone on without", kit.view("p:c").warnings().get(0));
  }

  @ParameterizedTest
  @CsvSource({
    "keyed, failed task 'k~",
    "grandchild, failed task 'p:c:c'",
    "cancelled, clean-up 'p:c:cleanup'"
  })
  void aRerunNamesTheDescendantWhoseWorkStays(String way, String expected) {
    workflows.handle(
        CHILD,
        (none, steps) -> {
          try {
            return effect(steps, "charge") + steps.step(failing("ship", 9));
          } catch (Cancelled e) {
            steps.uncancellable(() -> steps.step(failing("refund", 9)));
            throw e;
          }
        });
    workflows.handle(
        PARENT,
        (depth, steps) -> {
          boolean goesDeeper = way.equals("grandchild") && depth.isEmpty();
          TypedTask<String> child = (goesDeeper ? PARENT : CHILD).task("deep");
          return steps.start("c", way.equals("keyed") ? child.key("k") : child).get();
        });
    start();
    if (!way.equals("keyed")) {
      kit.cancel("p:c");
    }
    kit.runUntilIdle();
    assertContains(expected, verdict("p", TaskRepair.rerunFrom("c")));
    assertContains(expected, verdict("p", TaskRepair.delete()));
  }

  @ParameterizedTest
  @CsvSource({"0, COMPLETED", "9, FAILED"})
  void theCleanupOfACompensatedSagaCompletes(int failures, TaskStatus end) {
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            return effect(steps, "reserve") + steps.step(failing("charge", 9));
          } catch (Exception e) {
            shielded(steps, "refund");
            steps.uncancellable(() -> steps.step(failing("release", failures)));
            throw e;
          }
        });
    start().cancel();
    kit.runUntilIdle();
    assertEquals(end, kit.view("p:cleanup").status());
  }

  @Test
  void theRetryOfAProxyReplacesACompensationThatHasFailedForGood() {
    workflows.handle(
        CHILD,
        (none, steps) -> {
          if (effects.add("back") && effects.size() == 1) {
            throw new PermanentFailure("the account is closed");
          }
          return "";
        });
    workflows.handle(
        PARENT,
        (none, steps) -> {
          steps.uncancellable(() -> steps.start("back", CHILD.task("").key("k")).get());
          return "done";
        });
    TaskHandle<String> parent = start();
    List.of("p:back", "p").forEach(kit::retry);
    assertEquals("done", parent.result());
    assertEffects("back", "back");
  }

  @Test
  void aPlanFollowsAKeyedCompensationThatBlocksItsKey() {
    workflows.handle(CHILD, (none, steps) -> steps.step(failing("refund", 1)));
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            return effect(steps, "debit") + steps.step(failing("credit", 9));
          } catch (IOException e) {
            steps.uncancellable(() -> steps.start("back", CHILD.task("").key("k")).get());
            throw e;
          }
        });
    start();
    String head = kit.key("k").head().orElseThrow();
    assertContains("'%s' blocks its key".formatted(head), verdict("p", TaskRepair.rerunFrom("")));
    assertContains(head, kit.view("p:back").warnings().get(0));
    kit.retry(head);
    kit.runUntilIdle();
    assertEquals(
        1, workflows.task(PARENT, "p").planRepair(TaskRepair.rerunFrom("")).warnings().size());
    assertContains("plan [undone steps run again", verdict("p", TaskRepair.rerunFrom("")));
  }

  @Test
  void aRerunWarnsOfACheckpointThatItDrops() {
    workflows.handle(
        PARENT,
        (none, steps) ->
            steps.step(
                Step.<String>resumable(
                    "pay",
                    String.class,
                    checkpoint -> {
                      checkpoint.save(1);
                      throw new PermanentFailure("the second account is closed");
                    })));
    start();
    assertContains("step 'pay' has done a part", verdict("p", TaskRepair.rerunFrom("")));
  }

  @Test
  void aDeletionWarnsOfWorkThatNothingUndoes() {
    workflows.handle(
        PARENT,
        (none, steps) -> {
          effect(steps, "reserve");
          throw new PermanentFailure("no card");
        });
    TaskHandle<String> task = start();
    assertEquals(TaskStatus.FAILED, task.view().status());
    assertContains("cancel it first", task.repair(TaskRepair.delete()).warnings().get(0));
    assertThrows(TasksException.class, task::view);
  }
}
