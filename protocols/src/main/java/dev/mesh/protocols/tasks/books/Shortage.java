package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The kinds of a team that lose ended tasks when space is short. The kinds without a named
 * retention lose first. They keep a tenth of the team's space, so that callers can still read their
 * newest results. Only then do the kinds with a named retention lose.
 *
 * @param kinds the kinds that lose, largest first
 * @param spared the other kinds of the team that take space, largest first
 * @param bytes how much {@code kinds} lose before this is decided again
 * @param isOfNamed whether {@code kinds} have a named retention
 */
record Shortage(List<String> kinds, List<String> spared, long bytes, boolean isOfNamed) {

  private static final int RESERVED_PERCENT = 10;

  /**
   * @param sizes the bytes that each kind of the team could give back
   * @param excess the bytes that the team must give back
   */
  static Shortage of(LedgerState state, Map<String, Long> sizes, long excess) {
    boolean hasRule = state.has(Behaviour.NAMED_RETENTIONS);
    Map<Boolean, List<String>> byNaming =
        sizes.keySet().stream()
            .sorted(Comparator.comparingLong(it -> -sizes.get(it)))
            .collect(
                Collectors.partitioningBy(
                    it -> hasRule && state.kept().retentions().namedMillisOf(it) > 0));
    List<String> named = byNaming.get(true);
    List<String> others = byNaming.get(false);
    long ofNamed = named.stream().mapToLong(sizes::get).sum();
    long ofOthers = others.stream().mapToLong(sizes::get).sum();
    long spare = ofOthers - (ofNamed + ofOthers - excess) * RESERVED_PERCENT / 100;
    return spare > 0 || ofNamed == 0
        ? new Shortage(others, named, Math.min(excess, spare), false)
        : new Shortage(named, others, excess, true);
  }

  /** Returns the kind with a named retention that loses first, if so many bytes must go. */
  Optional<String> firstNamedLoser(long excess) {
    return (isOfNamed ? kinds : bytes < excess ? spared : List.<String>of()).stream().findFirst();
  }
}
