package dev.mesh.testkit.sagas;

import java.util.List;
import java.util.stream.Stream;

/**
 * The program of one task.
 *
 * @param name begins the names of all its items and children
 * @param key the task's key, or empty text
 * @param committed the items that the round before a {@code continueAsNew} has kept
 */
public record Order(String name, Sort sort, String key, List<Leg> legs, List<String> committed) {

  enum Sort {
    PLAIN,
    /** Shares one permit with its relatives. */
    LIMITED,
    /** Catches the cancel, and returns. */
    QUIET,
    /** Runs a step after the failure of a call, and then throws that failure. */
    REPORTING,
    /** Has a kind that is not exact, and compensates by hand. */
    OLD
  }

  enum Way {
    STEP,
    TIMED_STEP,
    AT_MOST_ONCE,
    CHILD,
    /** A step that is noted in the key's state until it is undone. */
    CREDIT,
    /** An uncancellable at-most-once step without an undo, which is noted in the key's state. */
    PAYOUT,
    ALL,
    RACE,
    /** Starts its part, and leaves the wait to the return. */
    LEAVE,
    GIVE_UP,
    CANCEL_CHILD,
    SIGNAL_CHILD,
    TAKE_SIGNALS,
    UNCANCELLABLE,
    /** Goes on without its part if that is declined. */
    OPTIONAL,
    /** Unwinds after its parts, also if one is declined, and goes on. */
    UNWIND,
    SLEEP,
    CONTINUE,
    FAIL,
    /** Runs its parts while a listener books the extras, and then waits for the last extra. */
    LISTEN
  }

  enum UndoBy {
    STEP,
    SLEEP_AND_STEP,
    CHILD
  }

  /** One statement. Only a {@code CHILD} has an element in {@code child}. */
  record Leg(Way way, String item, int ticks, UndoBy undoBy, List<Leg> parts, List<Order> child) {
    Leg part() {
      return parts.get(0);
    }

    /** Returns the step that a {@code LISTEN} runs for a signal. */
    Leg extra(int number) {
      return new Leg(Way.STEP, item + "x" + number, ticks, undoBy, List.of(), List.of());
    }

    private Stream<Leg> withInner() {
      return Stream.of(
              Stream.of(this),
              parts.stream().flatMap(Leg::withInner),
              child.stream().flatMap(Order::allLegs))
          .flatMap(it -> it);
    }

    @Override
    public String toString() {
      return child.isEmpty()
          ? way + " " + (parts.isEmpty() ? item : parts)
          : child.get(0).toString();
    }
  }

  /** Returns the statements of this order and of its descendants. */
  Stream<Leg> allLegs() {
    return legs.stream().flatMap(Leg::withInner);
  }

  List<String> allKeys() {
    return Stream.concat(Stream.of(this), allLegs().flatMap(it -> it.child().stream()))
        .map(Order::key)
        .filter(it -> !it.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the items that the listener books, by the values of {@link Shop#EXTRA}. */
  public List<String> extras() {
    return legs.stream()
        .filter(it -> it.way() == Way.LISTEN)
        .flatMap(it -> Stream.of(it.extra(0).item(), it.extra(1).item()))
        .toList();
  }

  /** Returns whether this order can fail although nothing disturbs it. */
  public boolean canFail() {
    return allLegs().anyMatch(it -> it.way() == Way.FAIL);
  }

  @Override
  public String toString() {
    return "%s %s %s%s".formatted(sort, name, key, legs);
  }
}
