package dev.mesh.task.builtin;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Agreement;
import dev.mesh.task.TaskView;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The runs of a verified task at one moment. Each peer counts only once, even if it has taken over
 * the run of another peer.
 */
record ComparedRuns(Agreement rule, List<TaskView> runs) {
  /** Returns the result on which enough different peers agree. */
  Optional<Bytes> agreed() {
    Collection<Bytes> results = resultsByPeer().values();
    return results.stream()
        .filter(it -> Collections.frequency(results, it) >= rule.matching())
        .findFirst();
  }

  Map<PeerId, Bytes> resultsByPeer() {
    Map<PeerId, Bytes> results = new TreeMap<>();
    runs.forEach(
        run ->
            run.result()
                .ifPresent(result -> results.putIfAbsent(run.peer().orElseThrow(), result)));
    return results;
  }

  Set<PeerId> peers() {
    return runs.stream().flatMap(run -> run.peer().stream()).collect(Collectors.toSet());
  }

  /**
   * Returns whether another run should be submitted now. A new run must avoid the peers of all
   * earlier runs, so it is submitted only when those peers are known.
   */
  boolean needsAnother() {
    return peers().size() < rule.of()
        && runs.size() < 2 * rule.of()
        && runs.stream().allMatch(run -> run.peer().isPresent());
  }

  List<TaskView> open() {
    return runs.stream().filter(run -> !run.status().terminal()).toList();
  }

  String describe() {
    return runs.stream()
        .map(
            run ->
                "%s is %s%s"
                    .formatted(
                        run.id(),
                        run.status().text(),
                        run.peer().map(" at %s"::formatted).orElse("")))
        .collect(Collectors.joining(", "));
  }
}
