package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An operator repairs, copies, retries and cancels the tasks of a random {@link Saga} at any point,
 * and never uses force. In the end, the {@link Books} must balance, unless the mesh has warned.
 *
 * <p>The operator follows the manual: the work that a plan lists as running again is undone by
 * hand. {@code mesh.sim.factor} multiplies the seeds, and {@code mesh.sim.seed} runs only one.
 */
@Tag("lane2")
class RepairSimulationTest {
  private static final int SEEDS = 200;
  private static final String ORDER = "order";

  @Test
  void theBooksBalanceUnlessTheMeshHasWarned() {
    Long only = Long.getLong("mesh.sim.seed");
    long last = only == null ? SEEDS * Long.getLong("mesh.sim.factor", 1) : only;
    Set<String> drawn = new TreeSet<>();
    for (long seed = only == null ? 1 : only; seed <= last; seed++) {
      Day day = new Day(seed);
      try {
        day.play();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed %d: %s%n%s".formatted(seed, day.saga, day.story()), e);
      }
      drawn.addAll(day.drawn);
    }
    if (only == null) {
      assertEquals(
          Set.of(
              "copy",
              "copy is cancelled",
              "copy is stopped",
              "heeded",
              "open parent",
              "rerun",
              "retry",
              "sold after a repair",
              "undone",
              "undone after a repair"),
          drawn);
    }
  }

  /** One order, and what happens to it. */
  private static final class Day {
    private final SplittableRandom random;
    private final KitLedger ledger = WorkflowKit.newLedger();
    private final WorkflowKit kit = new WorkflowKit(ledger, false, 10_000_000);
    private final Workflows workflows = kit.workflows();
    private final Books books;
    private final Saga saga;
    private final Set<String> drawn = new TreeSet<>();

    private boolean ignoresWarnings;
    private boolean isWarned;
    private boolean isRepaired;

    Day(long seed) {
      random = new SplittableRandom(seed);
      books = new Books(random.nextBoolean());
      saga = Saga.draw(random, "i", 0);
      ignoresWarnings = random.nextInt(5) == 0;
    }

    String story() {
      return String.join("\n", books.journal);
    }

    void play() {
      Saga.register(workflows, books);
      for (int left = random.nextInt(3); left > 0; left--) {
        changeOutage();
      }
      workflows.start(
          Saga.KIND
              .task(saga)
              .id(ORDER)
              .with(it -> it.notifyUrl(URI.create("http://shop.invalid/"))));
      for (int left = 4 + random.nextInt(10); left > 0; left--) {
        kit.runFor(Duration.ofMinutes(Programs.oneOf(new Integer[] {0, 0, 1, 10, 15, 60}, random)));
        act();
      }
      settle();
      check();
    }

    private void act() {
      List<String> ids = tasks().map(it -> it.id()).toList();
      String id = random.nextBoolean() ? ORDER : pick(ids);
      switch (random.nextInt(12)) {
        case 0, 1 -> changeOutage();
        case 2 -> approve(id);
        case 3 -> ledger.changeLeader();
        case 4 -> cancel(id);
        case 5, 6 -> retry(id);
        case 7 -> repair(id, TaskRepair.copyFrom(anyCallOf(id)));
        default -> repair(id, TaskRepair.rerunFrom(anyCallOf(id)));
      }
    }

    private <T> T pick(List<T> all) {
      return all.get(random.nextInt(all.size()));
    }

    private void note(String text) {
      books.journal.add(text);
    }

    /** Returns the tasks of the order and of its copies. */
    private Stream<TaskView> tasks() {
      return found(TaskSearch.all())
          .filter(it -> !it.id().contains(":earlier.") && !it.kind().equals("notify"));
    }

    private Stream<TaskView> found(TaskSearch search) {
      return workflows.search(search.limit(500)).tasks().stream().map(TaskDetails::view);
    }

    private TaskHandle<String> handle(String id) {
      return workflows.task(Saga.KIND, id);
    }

    private String anyCallOf(String id) {
      List<String> calls = new ArrayList<>(List.of(""));
      for (TaskHistory.Entry entry : handle(id).history(0).entries()) {
        String name = entry.name().replaceFirst("^(start|failed|taken):", "");
        if (name.matches("[^:]+|(child|sleep|timer):.*") || entry.name().startsWith("taken:")) {
          calls.add(name);
        }
      }
      return pick(calls);
    }

    // ---- the operator

    private void changeOutage() {
      List<String> items = new ArrayList<>(saga.amounts().keySet());
      saga.legs().forEach(it -> items.add(it.item()));
      if (books.outages.isEmpty() || random.nextInt(3) == 0) {
        books.outages.add((random.nextInt(5) == 0 ? "undo " : "book ") + pick(items));
      } else {
        books.outages.clear();
      }
      note("outages: " + books.outages);
    }

    private void approve(String id) {
      if (kit.view(id).kind().equals("saga") && !kit.view(id).status().terminal()) {
        handle(id).signal(Saga.APPROVAL, true);
      }
    }

    /** Cancels no compensation, because that is the wish to leave the books as they are. */
    private void cancel(String id) {
      if (id.equals(ORDER) || id.matches(ORDER + ":copy[.\\d]*")) {
        note("cancel " + id);
        drawn.addAll(id.equals(ORDER) ? Set.of() : Set.of("copy is cancelled"));
        kit.cancel(id);
      }
    }

    /** Returns whether the operator goes on. */
    private boolean accepts(List<String> warnings) {
      if (!warnings.isEmpty()) {
        note("  warned: " + warnings);
        drawn.add("heeded");
        isWarned |= ignoresWarnings;
      }
      return warnings.isEmpty() || ignoresWarnings;
    }

    /** The warnings of a retry stand at the failed task, and also in the answer. */
    private void retry(String id) {
      TaskView before = kit.view(id);
      List<String> warnings = before.warnings().stream().filter(it -> !isHarmless(it)).toList();
      if (before.status() == TaskStatus.FAILED && accepts(warnings)) {
        try {
          note("retry " + id);
          List<String> answered = kit.retry(id).warnings();
          assertTrue(
              warnings.stream().allMatch(it -> answered.stream().anyMatch(it::endsWith)),
              () -> "the answer warns less: " + answered);
          drawn.add("retry");
        } catch (TasksException passed) {
          assertTrue(id.startsWith("k~"), "a retry is refused");
        }
      }
    }

    /**
     * Some warnings do not concern these books: a keyed child has one step, a copy books for an
     * order of its own, an undone booking can be made again, and no retry gets past a compensation.
     */
    private static boolean isHarmless(String warning) {
      return warning.matches(
          "the retry has started a new child.*|.*the copy.*|the keyed child .* by its own id.*|undone steps run again under.*|if '.*' has undone work, a retry.*");
    }

    private void repair(String id, TaskRepair repair) {
      note(repair.action() + " " + id + " from '" + repair.entry() + "'?");
      TaskRepair.Plan plan;
      try {
        plan = handle(id).planRepair(repair);
      } catch (TasksException refusal) {
        checkRefusal(id, refusal.getMessage());
        return;
      }
      if (repair.action() == TaskRepair.Action.COPY) {
        copy(id, repair, plan);
      } else if (accepts(plan.warnings().stream().filter(it -> !isHarmless(it)).toList())) {
        undoByHand(id, plan);
        boolean hasRun = kit.view(id).status() == TaskStatus.COMPLETED;
        TaskRepair.Plan done = handle(id).repair(repair.check(plan.check()));
        assertEquals(plan.warnings(), done.warnings());
        assertTrue(!hasRun || found(TaskSearch.all().idPrefix(id + ":earlier.")).count() > 0);
        isRepaired = true;
        drawn.add("rerun");
      }
    }

    /** Each of the two refusals names a repair that the mesh does not refuse for that reason. */
    private void checkRefusal(String id, String why) {
      note("  refused: " + why);
      if (why.contains("has compensated with")) {
        drawn.add("undone");
        try {
          handle(id).planRepair(TaskRepair.rerunFrom(""));
        } catch (TasksException other) {
          assertFalse(other.getMessage().contains("has compensated with"));
        }
      } else if (why.contains("to the open task")) {
        drawn.add("open parent");
      }
    }

    /** Copies only a root, whose copy has an order of its own. */
    private void copy(String id, TaskRepair repair, TaskRepair.Plan plan) {
      // The plan says that a handler can undo the original's work by a decision of its own.
      boolean mayDecide = saga.legs().stream().anyMatch(it -> it.way() == Saga.Way.CHECK);
      if (id.equals(ORDER) && !mayDecide && !repair.entry().contains("undo")) {
        note("  to " + plan.task());
        handle(id).repair(repair.check(plan.check()));
        drawn.add("copy");
      }
    }

    private void undoByHand(String id, TaskRepair.Plan plan) {
      String order =
          id.matches(ORDER + ":copy.*") ? id.replaceFirst("(:copy[.\\d]*).*", "$1") : ORDER;
      for (String call : plan.again()) {
        String item = call.replace("child:", "");
        // The clean-up of a cancelled child undoes its own work.
        if (plan.cancels().stream().noneMatch(it -> it.matches(".*:" + item + "(\\.\\d+)?"))) {
          books.undoByHand(it ->
              it.order().equals(order)
                  && (it.item().equals(item) || it.item().startsWith(item + "-")));
        }
      }
    }

    // ---- the end

    /** Ends the outages, and retries what has failed, children first, as long as nothing warns. */
    private void settle() {
      note("settling");
      books.outages.clear();
      ignoresWarnings = false;
      for (int round = 0; round < 6; round++) {
        kit.runFor(Duration.ofDays(1));
        List<TaskView> all = tasks().toList();
        all.stream()
            .filter(it -> it.error().filter(why -> why.contains("copy was stopped")).isPresent())
            .forEach(any -> drawn.add("copy is stopped"));
        all.stream()
            .map(TaskView::id)
            .sorted((one, other) -> other.length() - one.length())
            .forEach(this::retry);
      }
      kit.runFor(Duration.ofDays(1));
    }

    /** Returns what the last call of the order's URL says. No worker makes these calls. */
    private String lastReport() {
      TaskView last =
          found(TaskSearch.all().idPrefix(ORDER + ":notify"))
              .max(
                  Comparator.comparingInt((TaskView it) -> it.id().length())
                      .thenComparing(TaskView::id))
              .orElseThrow();
      return kit.view(last.id()).output().steps().stream()
          .filter(it -> it.name().equals("body"))
          .map(it -> it.preview().asUtf8())
          .findFirst()
          .orElse("nothing");
    }

    private boolean hasCleanup() {
      return tasks().anyMatch(it -> it.id().equals(ORDER + ":cleanup"));
    }

    private void check() {
      TaskView order = kit.view(ORDER);
      note("the order is " + order.status() + " " + order.error().orElse(""));
      assertTrue(order.status().terminal(), "the order hangs");
      if (isWarned) {
        return;
      }
      assertFalse(books.hasTheft(), "a copy has undone the work of its original");
      // A handler whose last steps are uncancellable finishes them in its clean-up.
      boolean isCancelled = order.status() == TaskStatus.CANCELLED;
      TaskView last = isCancelled && hasCleanup() ? kit.view(ORDER + ":cleanup") : order;
      boolean isSold =
          last.status() == TaskStatus.COMPLETED
              && kit.result(last.id()).value().asUtf8().contains("done");
      Map<String, Long> balance = books.balanceOf(ORDER);
      assertEquals(isSold ? saga.amounts() : Map.of(), balance, "the books");
      if (isSold && !isCancelled) {
        String item = saga.legs().get(saga.legs().size() - 1).item();
        assertEquals(Optional.of(item), handle(ORDER).state(String.class));
      }
      if (!isCancelled) { // the cancel of a failed task is no new end
        assertTrue(lastReport().contains(order.status().text()), this::lastReport);
      }
      drawn.addAll(
          isRepaired ? Set.of((isSold ? "sold" : "undone") + " after a repair") : Set.of());
    }
  }
}
