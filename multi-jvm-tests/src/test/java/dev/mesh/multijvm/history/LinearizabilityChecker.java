package dev.mesh.multijvm.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether a history is linearizable (Herlihy and Wing 1990): whether a single copy of the
 * data could have given the same answers, if each operation took effect at one moment between its
 * call and its answer. Each key is checked separately, which is sufficient (Horn and Kroening,
 * "Faster linearizability checking via P-compositionality", 2015). Immutable, thread-safe.
 *
 * <p>A limit on the number of configurations (states of the search) for each key bounds time and
 * memory. A configuration takes a few hundred bytes.
 */
public final class LinearizabilityChecker<S> {
  private static final int DEFAULT_LIMIT = 2_000_000;

  private final Model<S> model;
  private final int limit;

  /**
   * @param limit the number of configurations for each key after which the checker gives up
   */
  public LinearizabilityChecker(Model<S> model, int limit) {
    this.model = model;
    this.limit = limit;
  }

  /** Returns a checker for histories of the shared memory. */
  public static LinearizabilityChecker<VersionedRegister.State> forMemory() {
    return new LinearizabilityChecker<>(new VersionedRegister(), DEFAULT_LIMIT);
  }

  /**
   * Checks a history. If the operations on any key are not linearizable, neither is the history.
   * Otherwise, if the search has reached its limit for any key, the checker gives up.
   *
   * @param history the operations in any order
   */
  public Verdict check(List<Operation> history) {
    Map<String, List<Operation>> byKey =
        history.stream()
            .filter(Operation::isRelevant)
            .collect(
                Collectors.groupingBy(
                    operation -> operation.call().key(), TreeMap::new, Collectors.toList()));
    Optional<Verdict> undecided = Optional.empty();
    int operations = 0;
    long configurations = 0;
    for (Map.Entry<String, List<Operation>> entry : byKey.entrySet()) {
      List<Operation> ofKey = entry.getValue();
      Linearization<S> search = new Linearization<>(model, ofKey, limit);
      switch (search.search()) {
        case IMPOSSIBLE -> {
          return explain(entry.getKey(), ofKey);
        }
        case GAVE_UP ->
            undecided =
                Optional.of(
                    new Verdict.GaveUp(entry.getKey(), ofKey.size(), search.configurations()));
        case FOUND -> {
          operations += ofKey.size();
          configurations += search.configurations();
        }
      }
    }
    return undecided.orElse(new Verdict.Linearizable(operations, configurations));
  }

  /**
   * Finds the first answer that cannot be explained, by a binary search over the end of the
   * history: a prefix of a linearizable history is linearizable. A prefix that cannot be decided
   * counts as linearizable.
   */
  private Verdict explain(String key, List<Operation> history) {
    List<Operation> answered =
        history.stream()
            .filter(operation -> !operation.isUnknown())
            .sorted(Comparator.comparingLong(Operation::returned))
            .toList();
    int good = -1; // no error is known in the history that ends with this answer
    int bad = answered.size() - 1;
    while (bad - good > 1) {
      int middle = (good + bad) >>> 1;
      List<Operation> earlier = until(answered.get(middle).returned(), history);
      if (new Linearization<>(model, earlier, limit).search() == Linearization.Result.IMPOSSIBLE) {
        bad = middle;
      } else {
        good = middle;
      }
    }
    Operation unexplained = answered.get(bad);
    List<Operation> before = new ArrayList<>(until(unexplained.returned(), history));
    before.remove(unexplained);
    Linearization<S> witness = new Linearization<>(model, before, limit);
    String report =
        witness.search() == Linearization.Result.FOUND
            ? Report.of(unexplained, history, witness.order(), witness.state())
            : Report.of(unexplained, history);
    return new Verdict.NotLinearizable(key, unexplained, report);
  }

  /** Returns the history as it was known at the given time. */
  private static List<Operation> until(long time, List<Operation> history) {
    return history.stream()
        .filter(operation -> operation.called() <= time)
        .map(operation -> operation.returned() <= time ? operation : operation.withoutAnswer())
        .filter(Operation::isRelevant)
        .toList();
  }
}
