package dev.mesh.peer.status;

import dev.mesh.pbft.PbftGroup;
import dev.mesh.pbft.PbftService;
import dev.mesh.pbft.TrustStatus;
import dev.mesh.peer.EvidenceLog;
import dev.mesh.peer.Peer;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;

/** The pBFT groups of which this peer holds a replica, for status and metrics. */
public record PbftOverview(
    List<PbftGroup> groups,
    EvidenceLog evidence,
    boolean hasRefusedKey,
    Optional<TrustStatus> trust) {
  public static PbftOverview of(ActorSystem<?> system) {
    Peer peer = Peer.get(system);
    return new PbftOverview(
        peer.pbft().map(PbftService::hostedGroups).orElse(List.of()),
        peer.evidence(),
        peer.pbft().map(PbftService::hasRefusedKey).orElse(false),
        peer.pbft().map(it -> it.trust().status()));
  }

  public SortedMap<String, PbftStatus> running() {
    SortedMap<String, PbftStatus> all = new TreeMap<>();
    groups.forEach(group -> group.status().ifPresent(status -> all.put(group.name(), status)));
    return all;
  }

  /** Returns how many more replicas can fail in the group with the smallest margin. */
  public OptionalInt tolerance() {
    return running().values().stream().mapToInt(it -> it.tolerance(evidence.knownFaulty())).min();
  }

  Diagnosis addTo(Diagnosis mesh) {
    List<Finding> problems = new ArrayList<>(mesh.problems());
    groups.forEach(group -> problem(group).ifPresent(problems::add));
    for (PeerId liar : evidence.knownFaulty().stream().filter(it -> !isRemoved(it)).toList()) {
      problems.add(
          new Finding(
              "%s has lied in pBFT within the last day".formatted(liar),
              "read 'mesh consensus evidence', and examine its machine"));
    }
    List<Finding> warnings = new ArrayList<>(mesh.warnings());
    groups.forEach(group -> divergence(group).ifPresent(warnings::add));
    trust.map(TrustWarnings::of).ifPresent(warnings::addAll);
    boolean isDegraded = mesh.status() == Diagnosis.Status.HEALTHY && !problems.isEmpty();
    Optional<String> risk =
        Optional.of("a pBFT group tolerates no further fault")
            .filter(any -> tolerance().orElse(1) < 1);
    return new Diagnosis(
        isDegraded ? Diagnosis.Status.DEGRADED : mesh.status(),
        problems,
        warnings,
        mesh.stopRisk().or(() -> risk),
        mesh.shards(),
        mesh.stalls());
  }

  private boolean isRemoved(PeerId name) {
    return trust
        .filter(it -> !it.replicas().contains(name) && !it.clients().contains(name))
        .isPresent();
  }

  private static Optional<Finding> divergence(PbftGroup group) {
    return group
        .divergence()
        .map(sequence ->
            new Finding(
                "the replicas of the pBFT group '%s' have reached different states at checkpoint %s"
                    .formatted(group.name(), sequence),
                "run the same build at all replicas, with a deterministic machine"));
  }

  private Optional<Finding> problem(PbftGroup group) {
    if (group.stopReason().isPresent()) {
      return Optional.of(
          new Finding(
              "this peer has stopped its replica of the pBFT group '%s': %s"
                  .formatted(group.name(), group.stopReason().get()),
              "restart this peer with the build of the other replicas; keep its data folder"));
    }
    if (group.isHeld()) {
      return Optional.of(
          new Finding(
              "this peer's replica of the pBFT group '%s' waits for a change of the trust list"
                  .formatted(group.name()),
              "finish the change, or withdraw this replica's approval; see 'mesh trust status'"));
    }
    Optional<PbftStatus> status = group.status();
    if (status.isEmpty()) {
      return Optional.of(
          new Finding(
              "this peer's replica of the pBFT group '%s' does not run".formatted(group.name()),
              "find the error in the log, then restart this peer"));
    }
    StatusReport own = status.get().own();
    if (own.executed() - own.stable() >= Limits.USUAL.window()) {
      return Optional.of(
          new Finding(
              "the pBFT group '%s' has stopped, because its replicas agree on no checkpoint"
                  .formatted(group.name()),
              "restart all replicas with the same build, whose machine is deterministic and has"
                  + " equal snapshots for equal states"));
    }
    List<PeerId> absent =
        group.replicas().replicas().stream().filter(it -> !status.get().isVoting(it)).toList();
    return absent.isEmpty() ? Optional.empty() : Optional.of(missingVotes(group, absent));
  }

  private Finding missingVotes(PbftGroup group, List<PeerId> absent) {
    String what = "the pBFT group '%s' lacks the votes of %s".formatted(group.name(), absent);
    return hasRefusedKey
        ? new Finding(
            what + ", and this peer has refused a key that is not in its trust list",
            "check that they run with their listed pbft-key.pem; for a new key, put its line into the"
                + " output of 'mesh trust list', start its peer with that file, and run 'mesh trust"
                + " approve FILE' at 2f + 1 replicas. If the keys have changed while this peer was down,"
                + " restart it with another replica's output of 'mesh trust list'")
        : new Finding(
            what,
            "check that they run with the same trust list, and that its addresses reach them; a"
                + " replica with a new disk returns by itself if it has its old pbft-key.pem");
  }
}
