package dev.mesh.multijvm.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The search for an order of one key's operations that explains all answers. It is the algorithm of
 * Wing and Gong, "Testing and Verifying Concurrent Objects" (1993), with the cache of tried
 * configurations from Lowe, "Testing for Linearizability" (2017). An operation that was answered
 * before another was called must come first.
 *
 * <p>An operation with an unknown outcome may take effect at any time after its call, or never. The
 * search places such an operation only directly before another operation that would otherwise be
 * impossible; {@link Model} explains why this is enough. Even many unknown outcomes therefore cost
 * little. Use each object once, from one thread.
 */
final class Linearization<S> {
  /** The results of a search. */
  enum Result {
    FOUND,
    IMPOSSIBLE,
    GAVE_UP
  }

  private final Model<S> model;

  /**
   * The operations with a known outcome, then those with an unknown one, both in the order of their
   * calls.
   */
  private final List<Operation> operations;

  private final int known;

  /**
   * For each operation with an unknown outcome, the index of the previous one with an equal call,
   * or -1.
   */
  private final int[] previousEqual;

  private final int limit;

  /** The operations that are in the order so far, by their index in {@link #operations}. */
  private final BitSet done = new BitSet();

  /**
   * For each tried configuration, the sets of unknown-outcome operations that were used to reach
   * it. No set contains another.
   */
  private final Map<Configuration<S>, List<BitSet>> tried = new HashMap<>();

  /** For each value, the number of remaining operations that read it. */
  private final Map<String, Integer> readers = new HashMap<>();

  private int configurations;
  private final Deque<Step<S>> steps = new ArrayDeque<>();

  /**
   * A part of the search state. Whether the remaining operations can be ordered depends only on
   * this part and on which unknown-outcome operations are still unused.
   *
   * @param first the first operation with a known outcome that is not in the order
   * @param later the later operations with known outcomes that are in the order
   * @param stateBefore the state before the last operation, if that operation's outcome is unknown
   */
  private record Configuration<S>(int first, BitSet later, S state, Optional<S> stateBefore) {}

  /** The state after an operation, and the operations that may come next. */
  private static final class Step<S> {
    private final int operation; // negative before the first
    private final S state;
    private final Optional<S> stateBefore;
    private final int[] candidates;
    private int next;

    Step(int operation, S state, Optional<S> stateBefore, int[] candidates) {
      this.operation = operation;
      this.state = state;
      this.stateBefore = stateBefore;
      this.candidates = candidates;
    }
  }

  /**
   * @param operations the operations of one key, all of which {@link Operation#isRelevant are
   *     relevant}
   * @param limit the largest number of configurations to try
   */
  Linearization(Model<S> model, List<Operation> operations, int limit) {
    this.model = model;
    this.operations =
        model.simplified(operations).stream()
            .sorted(Comparator.comparing(Operation::isUnknown).thenComparingLong(Operation::called))
            .toList();
    this.known = (int) operations.stream().filter(o -> !o.isUnknown()).count();
    this.previousEqual = previousEqual();
    this.limit = limit;
    this.operations.forEach(operation -> countReader(operation, 1));
  }

  private int[] previousEqual() {
    Map<Call, Integer> latest = new HashMap<>();
    int[] earlier = new int[operations.size()];
    for (int i = known; i < operations.size(); i++) {
      Integer before = latest.put(operations.get(i).call(), i);
      earlier[i] = before == null ? -1 : before;
    }
    return earlier;
  }

  Result search() {
    steps.push(new Step<>(-1, model.initial(), Optional.empty(), candidates()));
    while (!steps.isEmpty()) {
      if (done.nextClearBit(0) >= known) {
        return Result.FOUND;
      }
      if (configurations >= limit) {
        return Result.GAVE_UP;
      }
      Step<S> last = steps.peek();
      if (last.next < last.candidates.length) {
        advance(last, last.candidates[last.next++]);
      } else {
        undo(steps.pop());
      }
    }
    return Result.IMPOSSIBLE;
  }

  /**
   * Adds an operation to the order if its answer is possible there, and the new configuration was
   * not tried before.
   */
  private void advance(Step<S> last, int index) {
    Operation operation = operations.get(index);
    boolean needed = last.stateBefore.flatMap(state -> model.step(state, operation)).isEmpty();
    Optional<S> after = needed ? model.step(last.state, operation) : Optional.empty();
    if (after.isEmpty() || skipsReaders(last.state, after.get())) {
      return;
    }
    Optional<S> stateBefore = index < known ? Optional.empty() : Optional.of(last.state);
    done.set(index);
    if (isNew(after.get(), stateBefore)) {
      configurations++;
      countReader(operation, -1);
      steps.push(new Step<>(index, after.get(), stateBefore, candidates()));
    } else {
      done.clear(index);
    }
  }

  /**
   * Returns whether a step permanently removes a value that a remaining operation must still read.
   */
  private boolean skipsReaders(S state, S next) {
    Optional<String> left = model.visible(state);
    return left.isPresent()
        && !left.equals(model.visible(next))
        && readers.getOrDefault(left.get(), 0) > 0;
  }

  private void countReader(Operation operation, int more) {
    model.seenBy(operation).ifPresent(value -> readers.merge(value, more, Integer::sum));
  }

  private void undo(Step<S> step) {
    if (step.operation >= 0) {
      done.clear(step.operation);
      countReader(operations.get(step.operation), 1);
    }
  }

  /**
   * Returns whether this configuration was not tried before with the same operations of unknown
   * outcome or a subset of them.
   */
  private boolean isNew(S state, Optional<S> stateBefore) {
    int first = Math.min(done.nextClearBit(0), known);
    BitSet unknown = done.get(known, operations.size());
    List<BitSet> before =
        tried.computeIfAbsent(
            new Configuration<>(first, done.get(first, known), state, stateBefore),
            configuration -> new ArrayList<>(1));
    if (before.stream().anyMatch(fewer -> contains(unknown, fewer))) {
      return false;
    }
    before.removeIf(more -> contains(more, unknown));
    before.add(unknown);
    return true;
  }

  private static boolean contains(BitSet all, BitSet some) {
    BitSet rest = (BitSet) some.clone();
    rest.andNot(all);
    return rest.isEmpty();
  }

  /**
   * Returns the operations that may come next: all operations that were called before the first
   * unexplained answer. Operations with known outcomes come first, in the order of their answers,
   * which is the most likely order. Of several equal calls with unknown outcomes, only the earliest
   * is returned, because they are interchangeable.
   */
  private int[] candidates() {
    List<Integer> open = new ArrayList<>();
    long firstAnswer = Long.MAX_VALUE;
    for (int i = done.nextClearBit(0);
        i < known && operations.get(i).called() <= firstAnswer;
        i = done.nextClearBit(i + 1)) {
      open.add(i);
      firstAnswer = Math.min(firstAnswer, operations.get(i).returned());
    }
    long end = firstAnswer;
    return IntStream.concat(
            open.stream()
                .filter(i -> operations.get(i).called() <= end)
                .sorted(Comparator.comparingLong(i -> operations.get(i).returned()))
                .mapToInt(i -> i),
            IntStream.range(known, operations.size())
                .takeWhile(i -> operations.get(i).called() <= end)
                .filter(i -> !done.get(i) && (previousEqual[i] < 0 || done.get(previousEqual[i]))))
        .toArray();
  }

  /** Returns the order after {@link Result#FOUND}, without the operations that had no effect. */
  List<Operation> order() {
    List<Operation> order = new ArrayList<>();
    steps
        .descendingIterator()
        .forEachRemaining(step -> {
          if (step.operation >= 0) {
            order.add(operations.get(step.operation));
          }
        });
    return order;
  }

  /** Returns the state at the end of {@link #order} after {@link Result#FOUND}. */
  S state() {
    return steps.peek().state;
  }

  /** Returns the number of configurations that were tried. */
  int configurations() {
    return configurations;
  }
}
