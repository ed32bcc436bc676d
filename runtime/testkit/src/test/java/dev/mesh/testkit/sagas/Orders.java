package dev.mesh.testkit.sagas;

import dev.mesh.testkit.sagas.Order.Leg;
import dev.mesh.testkit.sagas.Order.Sort;
import dev.mesh.testkit.sagas.Order.UndoBy;
import dev.mesh.testkit.sagas.Order.Way;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Draws an order. Only tasks of the same depth share a key, so that none waits for an ancestor. */
public final class Orders {
  private static final int MAX_DEPTH = 2;

  /** The ways that need no signal from a client. */
  private static final List<Way> WAYS =
      Stream.of(Way.values()).filter(it -> it != Way.LISTEN).toList();

  private final SplittableRandom random;
  private final String root;
  private final String name;
  private final int depth;
  private final boolean hasKey;
  private int items;

  private Orders(SplittableRandom random, String root, String name, int depth) {
    this.random = random;
    this.root = root;
    this.name = name;
    this.depth = depth;
    this.hasKey = random.nextInt(3) == 0;
  }

  public static Order draw(SplittableRandom random, String name) {
    return new Orders(random, name, name, 0).order(false);
  }

  /** Draws an order that cannot complete before a client has sent its {@link Order#extras}. */
  public static Order drawListening(SplittableRandom random, String name) {
    Orders orders = new Orders(random, name, name, 0);
    Leg listening = orders.leg(Way.LISTEN, orders.some(3, orders::statement));
    return orders.order(Sort.PLAIN, List.of(listening, orders.statement()));
  }

  /** Draws a listening order with one step and one child, which only the bank can make fail. */
  public static Order drawSafe(SplittableRandom random, String name) {
    Orders orders = new Orders(random, name, name, 0);
    Leg child = orders.child(it -> it.order(Sort.PLAIN, List.of(it.leg(Way.STEP))));
    return orders.order(
        Sort.PLAIN, List.of(orders.leg(Way.LISTEN, List.of(orders.leg(Way.STEP), child))));
  }

  private Order order(boolean takesSignals) {
    if (depth > 0 && !takesSignals && random.nextInt(5) == 0) {
      return order(Sort.OLD, List.of(leg(Way.STEP)));
    }
    List<Leg> legs = new ArrayList<>(takesSignals ? List.of(leg(Way.TAKE_SIGNALS)) : List.of());
    legs.addAll(some(depth == 0 ? 4 : 2, this::statement));
    switch (random.nextInt(8)) {
      case 0 -> legs.add(leg(Way.FAIL));
      case 1 -> legs.add(leg(Way.CONTINUE, some(2, this::statement)));
      default -> {}
    }
    return order(
        oneOf(List.of(Sort.PLAIN, hasKey ? Sort.PLAIN : Sort.REPORTING, Sort.LIMITED, Sort.QUIET)),
        legs);
  }

  private Order order(Sort sort, List<Leg> legs) {
    return new Order(name, sort, hasKey ? root + "k" + depth : "", legs, List.of());
  }

  private Leg statement() {
    return random.nextInt(10) == 0 ? leg(Way.UNWIND, some(2, this::simple)) : simple();
  }

  private Leg simple() {
    Way way = oneOf(WAYS);
    return switch (way) {
      case CREDIT, PAYOUT -> leg(hasKey ? way : Way.STEP);
      case ALL, RACE -> leg(way, some(3, this::call));
      case LEAVE -> leg(way, List.of(step()));
      case GIVE_UP, OPTIONAL -> leg(way, List.of(call()));
      case CANCEL_CHILD, SIGNAL_CHILD ->
          depth < MAX_DEPTH ? leg(way, List.of(child(way == Way.SIGNAL_CHILD))) : step();
      case UNCANCELLABLE -> leg(way, some(2, this::simple));
      case SLEEP -> leg(way);
      default -> call();
    };
  }

  private Leg call() {
    return depth < MAX_DEPTH && random.nextInt(3 + 3 * depth) == 0 ? child(false) : step();
  }

  private Leg step() {
    return leg(oneOf(List.of(Way.STEP, Way.STEP, Way.TIMED_STEP, Way.AT_MOST_ONCE)));
  }

  private Leg child(boolean takesSignals) {
    return child(it -> it.order(takesSignals));
  }

  private Leg child(Function<Orders, Order> draw) {
    Leg leg = leg(Way.CHILD);
    Order child = draw.apply(new Orders(random, root, leg.item(), depth + 1));
    return new Leg(Way.CHILD, leg.item(), leg.ticks(), leg.undoBy(), List.of(), List.of(child));
  }

  private Leg leg(Way way) {
    return leg(way, List.of());
  }

  private Leg leg(Way way, List<Leg> parts) {
    UndoBy undoBy = random.nextBoolean() ? UndoBy.STEP : oneOf(List.of(UndoBy.values()));
    return new Leg(way, name + "-" + items++, random.nextInt(4), undoBy, parts, List.of());
  }

  private List<Leg> some(int most, Supplier<Leg> draw) {
    return Stream.generate(draw).limit(1L + random.nextInt(most)).toList();
  }

  private <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
