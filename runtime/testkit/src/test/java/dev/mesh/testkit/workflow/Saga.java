package dev.mesh.testkit.workflow;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A random workflow that makes bookings in the {@link Books}, and undoes them when it cannot make
 * all. It returns its receipts, or none if it has given up without an exception.
 *
 * @param order the root task, or empty text in that task itself
 * @param name begins the names of all its items
 * @param isQuiet whether it gives up by returning, which only a root does
 * @param undoesByChildren whether its compensations are children, which take time
 */
record Saga(String order, String name, List<Leg> legs, boolean isQuiet, boolean undoesByChildren) {
  static final Kind<Saga, String> KIND = Kind.of("saga", Saga.class, String.class).retries(1);
  static final Kind<Saga, String> SINGLE = Kind.of("single", Saga.class, String.class).retries(1);
  static final Kind<Undo, Void> UNDO = Kind.of("undo", Undo.class, Void.class).retries(1);
  static final Signal<Boolean> APPROVAL = Signal.of("approval", Boolean.class);
  static final Duration PAUSE = Duration.ofMinutes(10);

  /** The ways of a leg. The last three book nothing. */
  enum Way {
    STEP,
    /** A step inside {@code uncancellable} that is no compensation. */
    SHIELDED_STEP,
    CHILD,
    KEYED_CHILD,
    SUB_SAGA,
    SLEEP,
    /** A wait for a signal, whose time-out ends the saga. */
    APPROVAL,
    /** A step whose result can end the saga by an exception of the handler. */
    CHECK
  }

  /** One call of a saga. A child has one saga as its {@code inner} one. */
  record Leg(Way way, String item, long amount, List<Saga> inner) {}

  record Undo(String order, String receipts) {}

  // ---- drawing

  static Saga draw(SplittableRandom random, String name, int depth) {
    List<Leg> legs = new ArrayList<>();
    for (int i = 0, count = 2 + random.nextInt(4); i < count; i++) {
      Way way = random.nextInt(3) == 0 ? Way.STEP : Programs.oneOf(Way.values(), random);
      boolean needsRoot = way == Way.APPROVAL || way == Way.SUB_SAGA;
      String item = name + i;
      long amount = 1L + random.nextInt(99);
      List<Saga> inner =
          way == Way.SUB_SAGA && depth == 0
              ? List.of(draw(random, item + "-", 1))
              : List.of(single(item, amount));
      legs.add(new Leg(needsRoot && depth > 0 ? Way.SLEEP : way, item, amount, inner));
    }
    return new Saga("", name, legs, depth == 0 && random.nextInt(4) == 0, random.nextInt(3) == 0);
  }

  private static Saga single(String item, long amount) {
    return new Saga("", item, List.of(new Leg(Way.STEP, item, amount, List.of())), false, false);
  }

  /** Returns all that a completed saga has booked. */
  Map<String, Long> amounts() {
    Map<String, Long> all = new LinkedHashMap<>();
    for (Leg leg : legs) {
      switch (leg.way()) {
        case STEP, SHIELDED_STEP -> all.put(leg.item(), leg.amount());
        case CHILD, KEYED_CHILD, SUB_SAGA -> all.putAll(leg.inner().get(0).amounts());
        case SLEEP, APPROVAL, CHECK -> {}
      }
    }
    return all;
  }

  @Override
  public String toString() {
    return legs.stream()
            .map(it -> it.item() + " " + (it.way() == Way.SUB_SAGA ? it.inner() : it.way()))
            .toList()
        + (isQuiet ? " quiet" : "")
        + (undoesByChildren ? " by children" : "");
  }

  // ---- running

  static void register(Workflows workflows, Books books) {
    workflows.handle(KIND, (saga, steps) -> saga.run(steps, books));
    workflows.handle(
        SINGLE,
        (saga, steps) -> steps.step(booking(saga.order(), saga.legs().get(0), steps, books)));
    workflows.handle(
        UNDO,
        (it, steps) -> {
          steps.sleep(PAUSE);
          steps.step("undo", () -> undo(it, books));
          return null;
        });
  }

  private static void undo(Undo it, Books books) {
    List.of(it.receipts().split(" ")).forEach(receipt -> books.undo(it.order(), receipt));
  }

  private static Step<String> booking(String order, Leg leg, Steps steps, Books books) {
    Books.Booking booking = new Books.Booking(order, leg.item(), leg.amount(), steps.id());
    return Step.of(leg.item(), String.class, () -> books.book(booking));
  }

  private String run(Steps steps, Books books) throws Exception {
    String root = order.isEmpty() ? steps.id() : order;
    Deque<Leg> begun = new ArrayDeque<>();
    Map<Leg, String> receipts = new LinkedHashMap<>();
    try {
      for (Leg leg : legs) {
        begun.push(leg);
        receipts.put(leg, go(leg, root, steps, books));
        steps.publish(leg.item());
        steps.tag("last", leg.item());
      }
      return String.join(" ", receipts.values()) + " done";
    } catch (Exception failedOrCancelled) {
      for (Leg leg : begun) {
        if (!receipts.getOrDefault(leg, "").isEmpty()) {
          compensate(leg, new Undo(root, receipts.get(leg)), steps, books);
        }
      }
      if (isQuiet) {
        return "";
      }
      throw failedOrCancelled;
    }
  }

  private void compensate(Leg leg, Undo undo, Steps steps, Books books) throws Exception {
    String call = "undo-" + leg.item();
    steps.uncancellable(() -> {
      if (undoesByChildren) {
        steps.start(call, UNDO.task(undo)).get();
      } else {
        steps.step(call, () -> undo(undo, books));
      }
    });
  }

  /** Returns the receipts of a leg. */
  private static String go(Leg leg, String root, Steps steps, Books books) throws Exception {
    Supplier<Saga> inner = () -> leg.inner().get(0).of(root);
    switch (leg.way()) {
      case STEP -> {
        return steps.step(booking(root, leg, steps, books));
      }
      case SHIELDED_STEP -> {
        List<String> receipt = new ArrayList<>();
        steps.uncancellable(() -> receipt.add(steps.step(booking(root, leg, steps, books))));
        return receipt.get(0);
      }
      case CHILD, KEYED_CHILD, SUB_SAGA -> {
        TypedTask<String> child = (leg.way() == Way.SUB_SAGA ? KIND : SINGLE).task(inner.get());
        return steps.start(leg.item(), leg.way() == Way.KEYED_CHILD ? child.key("k") : child).get();
      }
      case SLEEP -> steps.sleep(PAUSE);
      case APPROVAL -> {
        if (steps.signal(APPROVAL, PAUSE.multipliedBy(3)).isEmpty()) {
          throw new PermanentFailure("nobody has approved");
        }
      }
      case CHECK -> {
        if (steps.step(
            leg.item(), Boolean.class, () -> books.outages.contains("book " + leg.item()))) {
          throw new PermanentFailure("the check has failed");
        }
      }
    }
    return "";
  }

  private Saga of(String root) {
    return new Saga(root, name, legs, isQuiet, undoesByChildren);
  }
}
