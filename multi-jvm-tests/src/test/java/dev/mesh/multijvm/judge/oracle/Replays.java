package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Compares the runs of each frame. A run may lose what it has only seen. But once it has acted on
 * its outcomes, by a request to the partner, each later run must get them, too, in the same order.
 */
record Replays(Log log) {
  private static final Set<Call> COMPARED =
      Set.of(
          Call.STEP,
          Call.CHILD,
          Call.SIGNAL,
          Call.REQUEST,
          Call.SLEEP,
          Call.TIMER,
          Call.FIRST,
          Call.UNTIL,
          Call.CHANCE,
          Call.VOTE,
          Call.SIGNAL_TASK,
          Call.CANCEL_TASK);

  void check() {
    Map<Run, Integer> actedAt = new HashMap<>();
    for (Log.Order order : log.orders) {
      Run.Entry step = order.run().entries.get(order.address());
      if (step != null
          && !step.node().text(Option.GUARD).equals("repeatable")
          && !step.node().isIn(Place.UNDO)) {
        actedAt.merge(order.run(), step.time(), Math::max);
      }
    }
    Map<String, List<String>> binding = new HashMap<>();
    for (Run run : log.runs.values()) {
      List<String> earlier = binding.getOrDefault(run.task + run.frame, List.of());
      List<String> seen = seenBy(run, firstPossibleTypo(run));
      IntStream.range(0, Math.min(earlier.size(), seen.size()))
          .filter(i -> !earlier.get(i).equals(seen.get(i)))
          .limit(1)
          .forEach(i ->
              log.require(false, "a replay differs", earlier.get(i) + ", then " + seen.get(i)));
      List<String> acted = seenBy(run, actedAt.getOrDefault(run, 0));
      if (acted.size() > earlier.size()) {
        binding.put(run.task + run.frame, acted);
      }
    }
  }

  /** A typo in {@code meanwhile} looks like a failure of the call around it. */
  private static int firstPossibleTypo(Run run) {
    return run.told.values().stream()
        .filter(it -> run.has(Trait.BAD) && it.isFailure() && it.node().has(Block.MEANWHILE))
        .mapToInt(Run.Told::time)
        .min()
        .orElse(Integer.MAX_VALUE);
  }

  private static List<String> seenBy(Run run, int before) {
    TreeMap<Integer, String> seen = new TreeMap<>();
    run.heard.forEach(it -> seen.put(it.time(), "heard " + it.value()));
    run.told.values().stream()
        .filter(it -> COMPARED.contains(it.node().call()) && !it.address().equals(run.frame))
        .forEach(it -> seen.put(it.time(), it.address() + " " + it.outcome()));
    return List.copyOf(seen.headMap(before).values());
  }
}
