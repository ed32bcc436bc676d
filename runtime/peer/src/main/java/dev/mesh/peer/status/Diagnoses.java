package dev.mesh.peer.status;

import dev.mesh.clock.MeshClock;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.HealthCheck;
import dev.mesh.peer.operations.LeaderWarnings;
import dev.mesh.peer.operations.ZoneWarning;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.task.TaskCounts;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/** Finds out what is wrong with a mesh: its peers, groups, clocks, shards, memory and tasks. */
public final class Diagnoses {
  private static final double MEMORY_WARNING = 0.8;
  private static final int PERCENT = 100;

  private Diagnoses() {}

  /**
   * Asks all peers and groups. The stage completes within seconds, and does not fail.
   *
   * @param counts the counts of the tasks; empty if a ledger does not answer
   */
  public static CompletionStage<Diagnosis> make(
      ActorSystem<?> system, HealthCheck check, CompletionStage<Optional<TaskCounts>> counts) {
    Peer peer = Peer.get(system);
    return check
        .diagnose()
        .thenApply(PbftOverview.of(system)::addTo)
        .thenApply(it -> it.with(List.copyOf(MeshClock.get(system).time().warnings().values())))
        .thenApply(it -> it.with(peer.shards().obstacle().stream().toList()))
        .thenApply(it -> it.with(LeaderWarnings.of(peer.state().directory())))
        .thenApply(it -> it.with(ZoneWarning.of(peer.state().directory()).stream().toList()))
        .thenApply(it ->
            it.withCauses(peer.state().directory().seal().finding().stream().toList(), it.stalls()))
        .thenCombine(peer.memory().usage(), Diagnoses::withFullGroups)
        .thenCombine(
            counts, (it, tasks) -> tasks.map(known -> FullKinds.addTo(it, known)).orElse(it));
  }

  private static Diagnosis withFullGroups(Diagnosis diagnosis, List<MemoryUsage> groups) {
    return diagnosis.with(
        groups.stream()
            .filter(it -> it.share() > MEMORY_WARNING)
            .map(it ->
                new Finding(
                    "the shared memory of Raft group %d is %d%% full"
                        .formatted(it.group(), (int) (PERCENT * it.share())),
                    "delete entries that are not needed ('mesh kv usage -n NAMESPACE' shows the size), or"
                        + " raise mesh.memory.max-keys and max-bytes at all peers"))
            .toList());
  }
}
