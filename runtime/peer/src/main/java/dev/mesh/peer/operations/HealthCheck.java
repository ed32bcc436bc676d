package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Diagnosis.GroupCheck;
import dev.mesh.protocols.directory.Diagnosis.PeerCheck;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.task.RunningHandler;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/** Asks all peers and replicas for their condition, and finds out what is wrong. Thread-safe. */
public final class HealthCheck {
  private final PeerId self;
  private final OpenCalls calls;
  private final PeerRefs refs;
  private final Supplier<Directory> directory;
  private final GroupOperations groups;
  private final Duration timeout;

  /**
   * @param timeout how long to wait for the answer of a peer
   */
  public HealthCheck(
      PeerId self,
      OpenCalls calls,
      PeerRefs refs,
      Supplier<Directory> directory,
      GroupOperations groups,
      Duration timeout) {
    this.self = self;
    this.calls = calls;
    this.refs = refs;
    this.directory = directory;
    this.groups = groups;
    this.timeout = timeout;
  }

  /**
   * Asks this peer, all registered peers and all groups. The stage completes within about the time
   * limit, and does not fail.
   */
  public CompletionStage<Diagnosis> diagnose() {
    Directory now = directory.get();
    Map<PeerId, PeerHealthActor.Answer> answers = new ConcurrentHashMap<>();
    CompletableFuture<?>[] asked =
        Stream.concat(Stream.of(self), now.peers().keySet().stream())
            .distinct()
            .map(
                peer -> ask(peer).thenAccept(it -> it.ifPresent(known -> answers.put(peer, known))))
            .toArray(CompletableFuture[]::new);
    return groups
        .overview()
        .thenCombine(
            CompletableFuture.allOf(asked),
            (overviews, done) -> diagnose(now, answers.values(), overviews));
  }

  static Diagnosis diagnose(
      Directory mesh, Collection<PeerHealthActor.Answer> answers, List<GroupOverview> groups) {
    Map<PeerId, PeerCheck> checks = new HashMap<>();
    answers.forEach(it -> checks.put(it.peer(), it.check()));
    List<LedgerStall> reports = answers.stream().flatMap(it -> it.stalls().stream()).toList();
    Map<Integer, Finding> stalls = new HashMap<>();
    for (GroupOverview group : groups) {
      int ledger = mesh.ledgers().indexOf(group.group());
      if (ledger >= 0) {
        stallOf(ledger, group, mesh, reports).ifPresent(it -> stalls.put(ledger, it));
      }
    }
    return Diagnosis.of(mesh, checks, groups.stream().map(HealthCheck::check).toList())
        .withCauses(StoppedReplicas.findings(mesh, groups), stalls)
        .with(SnapshotsUnderWay.findings(groups));
  }

  /** Returns why a ledger makes no progress, unless a lack of peers explains it. */
  private static Optional<Finding> stallOf(
      int ledger, GroupOverview group, Directory mesh, List<LedgerStall> reports) {
    int voters = voters(group, voter -> true).size();
    boolean hasLeader = group.leader().isPresent();
    if (!hasLeader && !Quorum.isMajority(voters(group, HealthCheck::isRunning).size(), voters)) {
      return StoppedReplicas.findings(mesh, List.of(group)).stream().findFirst();
    }
    return reports.stream()
        .filter(it -> it.ledger() == ledger)
        .min(Comparator.comparing(LedgerStall::cause).thenComparing(LedgerStall::peer))
        .map(LedgerStall::finding);
  }

  /** Asks a peer for the state of a task's handler. The stage does not fail. */
  public CompletionStage<RunningHandler> handlerOf(PeerId peer, String task) {
    return refs.<HandlerActor.Ask>at(peer, PeerActor.HANDLERS)
        .map(there ->
            calls
                .<HandlerActor.Ask, HandlerActor.Answer>ask(
                    there, replyTo -> new HandlerActor.Ask(task, replyTo), timeout)
                .thenApply(HandlerActor.Answer::handler)
                .exceptionally(silence -> RunningHandler.NONE))
        .orElse(CompletableFuture.completedStage(RunningHandler.NONE));
  }

  private CompletableFuture<Optional<PeerHealthActor.Answer>> ask(PeerId peer) {
    Optional<ActorRef<PeerHealthActor.Ask>> there = refs.at(peer, PeerActor.CONDITION);
    if (there.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return calls
        .<PeerHealthActor.Ask, PeerHealthActor.Answer>ask(
            there.get(), PeerHealthActor.Ask::new, timeout)
        .handle((answer, timedOut) -> Optional.ofNullable(answer))
        .toCompletableFuture();
  }

  static GroupCheck check(GroupOverview overview) {
    return new GroupCheck(
        overview.group(),
        overview.leader(),
        voters(overview, voter -> true),
        voters(overview, HealthCheck::isUpToDate),
        voters(overview, HealthCheck::isDamaged),
        overview.members().stream().anyMatch(it -> it.stop().isPresent() && !isDamaged(it)));
  }

  private static Set<PeerId> voters(GroupOverview overview, Predicate<Member> condition) {
    return overview.members().stream()
        .filter(Member::voter)
        .filter(condition)
        .map(Member::peer)
        .collect(Collectors.toSet());
  }

  private static boolean isUpToDate(Member voter) {
    return isRunning(voter) && !voter.isBehind();
  }

  private static boolean isRunning(Member voter) {
    return voter.reachable() && voter.stop().isEmpty();
  }

  /**
   * A replica that has stopped for any other reason may have sound data, and must not be given up.
   */
  private static boolean isDamaged(Member voter) {
    return voter.stop().filter(it -> it.cause() == ReplicaStop.Cause.DAMAGE).isPresent();
  }
}
