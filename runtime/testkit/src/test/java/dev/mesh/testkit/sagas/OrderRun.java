package dev.mesh.testkit.sagas;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.sagas.Order.Leg;
import dev.mesh.testkit.sagas.Order.UndoBy;
import dev.mesh.testkit.sagas.Order.Way;
import dev.mesh.testkit.sagas.Outside.Declined;
import dev.mesh.testkit.sagas.Transfer.Origin;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** One run of an exact order. It only names its undos, and leaves the rest to the mesh. */
final class OrderRun {
  private static final Signal<Integer> COUNT = Signal.of("count", Integer.class);
  private static final int TIME_OUT_TICKS = 5;

  private final Outside outside;
  private final Duration tick;
  private final Order order;
  private final Steps steps;

  /** The items that the handler believes to have. */
  private final List<String> kept = new ArrayList<>();

  private int waits;
  private int unwinds;

  OrderRun(Shop shop, Order order, Steps steps) {
    this.outside = shop.outside();
    this.tick = shop.tick();
    this.order = order;
    this.steps = steps;
  }

  static List<String> itemsIn(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(" "));
  }

  String run() throws Exception {
    outside.visit(new Outside.Visit(steps.id(), order.name(), order.committed()));
    try {
      block(order.legs());
    } catch (Cancelled e) {
      steps.now();
      if (order.sort() != Order.Sort.QUIET) {
        throw e;
      }
    } catch (Declined | OutcomeUnknown | TasksException e) {
      if (order.sort() == Order.Sort.REPORTING) {
        steps.uncancellable(() -> steps.step("report", () -> {}));
      }
      throw e;
    }
    return String.join(" ", kept);
  }

  private void block(List<Leg> legs) throws Exception {
    for (Leg leg : legs) {
      outside.pass(steps.id());
      statement(leg);
    }
  }

  private void statement(Leg leg) throws Exception {
    switch (leg.way()) {
      case STEP, TIMED_STEP, AT_MOST_ONCE, CHILD -> keep(start(leg));
      case CREDIT -> {
        keep(start(leg));
        changeState(it -> it.add(leg.item()));
      }
      case PAYOUT ->
          steps.uncancellable(() -> {
            start(leg).get();
            changeState(it -> it.add(leg.item()));
          });
      case ALL -> all(leg);
      case RACE -> race(leg);
      case LEAVE -> {
        start(leg.part());
        kept.add(leg.part().item());
      }
      case GIVE_UP -> {
        Pending<String> call = start(leg.part());
        sleep(leg);
        steps.giveUp(call);
      }
      case CANCEL_CHILD -> cancelChild(leg);
      case SIGNAL_CHILD -> signalChild(leg);
      case TAKE_SIGNALS -> takeSignals();
      case LISTEN -> listen(leg);
      case UNCANCELLABLE -> steps.uncancellable(() -> block(leg.parts()));
      case OPTIONAL -> attempt(leg.parts());
      case UNWIND -> unwind(leg);
      case SLEEP -> sleep(leg);
      case CONTINUE ->
          steps.continueAsNew(
              new Order(order.name(), order.sort(), order.key(), leg.parts(), kept));
      case FAIL ->
          throw leg.ticks() < 2 ? new PermanentFailure("gives up") : new Declined("gives up");
    }
  }

  private void keep(Pending<String> call) throws Exception {
    kept.addAll(itemsIn(call.get()));
    waits++;
  }

  private void sleep(Leg leg) throws Exception {
    if (leg.ticks() > 0) {
      timer(leg).get();
    }
  }

  private Pending<Void> timer(Leg leg) {
    return steps.withId(leg.item()).timer("pause", tick.multipliedBy(leg.ticks()));
  }

  private void all(Leg leg) throws Exception {
    List<Leg> loop = new ArrayList<>(leg.parts());
    Collections.rotate(loop, outside.rotation());
    Map<Leg, Pending<String>> calls = new HashMap<>();
    loop.forEach(it -> calls.put(it, start(it)));
    steps
        .<String>all(leg.parts().stream().map(calls::get).toList())
        .forEach(it -> kept.addAll(itemsIn(it)));
    waits++;
  }

  private void race(Leg leg) throws Exception {
    List<Pending<String>> calls = leg.parts().stream().map(this::start).toList();
    List<Pending<?>> rivals = new ArrayList<>(calls);
    rivals.add(timer(leg));
    int winner = rivals.indexOf(steps.first(leg.item(), rivals));
    if (winner < calls.size()) {
      keep(calls.get(winner));
    }
  }

  private void cancelChild(Leg leg) throws Exception {
    Pending<String> child = startChild(leg.part());
    sleep(leg);
    child.cancel();
    try {
      if (leg.part().ticks() > 0) {
        keep(child);
      }
    } catch (TasksException notCompleted) {
      // The child has undone its own work.
    }
  }

  private void signalChild(Leg leg) throws Exception {
    Pending<String> child = startChild(leg.part());
    child.signal(COUNT.name(), 1);
    child.signal(COUNT.name(), 2);
    keep(child);
  }

  /** Has a time-out, because a child of an uncancellable block outlives a terminated parent. */
  private void takeSignals() throws Exception {
    for (int count = 1; count <= 2; count++) {
      if (steps.signal(COUNT, Duration.ofHours(1)).orElse(0) != count) {
        kept.add("a-lost-or-repeated-signal");
      }
    }
  }

  private void listen(Leg leg) throws Exception {
    List<Integer> heard = new ArrayList<>();
    steps.listen(
        Shop.EXTRA,
        number -> {
          attempt(List.of(leg.extra(number)));
          heard.add(number);
        });
    block(leg.parts());
    steps.until(() -> heard.contains(1));
    if (!heard.equals(List.of(0, 1))) {
      kept.add("a-lost-or-repeated-signal");
    }
  }

  private void attempt(List<Leg> legs) throws Exception {
    try {
      block(legs);
    } catch (Declined declined) {
      // The mesh undoes the failed step when the task ends.
    }
  }

  private void unwind(Leg leg) throws Exception {
    attempt(leg.parts());
    steps.unwind();
    kept.clear();
    unwinds++;
  }

  private void changeState(Consumer<List<String>> change) {
    List<String> items = new ArrayList<>(itemsIn(steps.keyState(String.class).orElse("")));
    change.accept(items);
    steps.setKeyState(String.join(" ", items));
  }

  // ---- calls with undos

  private Origin origin() {
    return new Origin(steps.id(), true, order.legs().get(0).item() + "/" + unwinds, waits);
  }

  private Pending<String> start(Leg leg) {
    if (leg.way() == Way.CHILD) {
      return startChild(leg);
    }
    Origin origin = origin();
    List<String> items = List.of(leg.item());
    boolean isOnce = leg.way() == Way.AT_MOST_ONCE || leg.way() == Way.PAYOUT;
    Step<String> step =
        Step.of(
            "book",
            String.class,
            () -> {
              outside.send(
                  new Transfer(
                      isOnce ? Transfer.Type.PAY : Transfer.Type.BOOK,
                      origin,
                      steps.idempotencyKey(),
                      items));
              return leg.item();
            });
    step = isOnce ? step.atMostOnce() : step.retries(leg.ticks() % 2).backoff(tick, tick);
    if (leg.way() == Way.TIMED_STEP) {
      step = step.timeout(tick.multipliedBy(TIME_OUT_TICKS));
    }
    if (leg.way() != Way.PAYOUT && !outside.lacksUndo(steps.id(), leg.item())) {
      step =
          step.undo(
              was -> undo(leg, new Transfer(Transfer.Type.RELEASE, origin, was.key(), items)));
    }
    return steps.withId(leg.item()).start(step);
  }

  private Pending<String> startChild(Leg leg) {
    Origin origin = origin();
    return steps
        .withId(leg.item())
        .start(
            "part",
            Shop.taskOf(leg.child().get(0)),
            was ->
                undo(
                    leg,
                    new Transfer(
                        Transfer.Type.REFUND,
                        origin,
                        leg.item(),
                        itemsIn(was.result().orElseThrow()))));
  }

  private void undo(Leg leg, Transfer transfer) throws Exception {
    if (leg.undoBy() == UndoBy.SLEEP_AND_STEP) {
      steps.timer("notice", tick).get();
    }
    if (leg.undoBy() == UndoBy.CHILD) {
      steps.run(Shop.UNDO.task(transfer));
    } else {
      steps.step("undo", () -> outside.send(transfer));
    }
    if (leg.way() == Way.CREDIT) {
      changeState(it -> it.remove(leg.item()));
    }
  }
}
