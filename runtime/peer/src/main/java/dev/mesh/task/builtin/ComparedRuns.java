package dev.mesh.task.builtin;

import dev.mesh.protocols.PeerId;
import dev.mesh.task.Agreement;
import dev.mesh.task.TaskStatus;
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
record ComparedRuns(Agreement rule, List<RunCopy> runs) {

  /** Returns the digest of the result on which enough different peers agree. */
  Optional<String> agreed() {
    List<String> digests =
        completedByPeer().values().stream().flatMap(it -> it.digest().stream()).toList();
    return digests.stream()
        .filter(it -> Collections.frequency(digests, it) >= rule.matching())
        .findFirst();
  }

  /** Returns the runs whose results differ from the agreed one. */
  Map<PeerId, RunCopy> dissent() {
    Optional<String> agreed = agreed();
    Map<PeerId, RunCopy> dissent = completedByPeer();
    dissent.values().removeIf(run -> run.digest().equals(agreed));
    return dissent;
  }

  private Map<PeerId, RunCopy> completedByPeer() {
    Map<PeerId, RunCopy> first = new TreeMap<>();
    runs.stream()
        .filter(run -> run.digest().isPresent())
        .forEach(run -> first.putIfAbsent(new PeerId(run.peer().orElseThrow()), run));
    return first;
  }

  Set<PeerId> peers() {
    return runs.stream()
        .flatMap(run -> run.peer().stream())
        .map(PeerId::new)
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether another run should be submitted now. A new run must avoid the peers of all
   * earlier runs, so it is submitted only when those peers are known.
   */
  boolean needsAnother() {
    return peers().size() < rule.of()
        && runs.size() < 2 * rule.of()
        && runs.stream().allMatch(run -> run.peer().isPresent() || run.wasLost());
  }

  List<RunCopy> open() {
    return runs.stream().filter(run -> !run.hasEnded()).toList();
  }

  /**
   * @param prefix the id of each run, without its number
   */
  String describe(String prefix) {
    return runs.stream()
        .map(run ->
            "%s%d is %s%s"
                .formatted(
                    prefix,
                    run.number(),
                    run.status().map(TaskStatus::text).orElse("no longer kept"),
                    run.peer().map(" at %s"::formatted).orElse("")))
        .collect(Collectors.joining(", "));
  }
}
