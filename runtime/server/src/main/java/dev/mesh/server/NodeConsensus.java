package dev.mesh.server;

import dev.mesh.events.Offence;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.Change;
import dev.mesh.peer.operations.MajorityRecovery;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.peer.status.PbftOverview;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.ForgetImpact;
import dev.mesh.protocols.pbft.PbftStatus;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.Member;

/** Answers the HTTP server's requests about replication groups. */
final class NodeConsensus implements ConsensusApi {
  private static final String PROTOCOL = "raft";
  private static final String MAY_MOVE_BACK =
      "; the mesh will undo this if its ring assigns the Raft group otherwise";

  private final GroupOperations operations;
  private final MajorityRecovery majorityRecovery;

  private final PbftOverview pbft;

  NodeConsensus(OperatorServices services, PbftOverview pbft) {
    this.pbft = pbft;
    this.operations = services.groups();
    this.majorityRecovery = services.majorityRecovery();
  }

  @Override
  public CompletionStage<List<Group>> groups() {
    return operations
        .overview()
        .thenApply(groups -> groups.stream().map(NodeConsensus::group).toList());
  }

  @Override
  public SortedMap<String, PbftStatus> pbftGroups() {
    return pbft.running();
  }

  @Override
  public Set<PeerId> knownFaulty() {
    return pbft.evidence().knownFaulty();
  }

  @Override
  public List<Offence.Sighting> evidence() {
    return pbft.evidence().all();
  }

  private static Group group(GroupOverview group) {
    return new Group(
        Integer.toString(group.group().value()),
        Optional.of(group.name()).filter(name -> !name.isEmpty()),
        PROTOCOL,
        group.members().stream().map(NodeConsensus::member).toList(),
        group.leader().map(PeerId::value),
        group.term(),
        new Progress(group.commit(), group.applied(), group.lag()));
  }

  private static Member member(GroupOverview.Member member) {
    return new Member(
        member.peer().value(),
        member.role().map(NodeConsensus::text),
        member.voter(),
        member.reachable(),
        member.match(),
        member.applied(),
        member.lag(),
        member.follower());
  }

  @Override
  public CompletionStage<Change> add(String group, String peer) {
    return change(() -> operations.add(group, peer));
  }

  @Override
  public CompletionStage<Change> remove(String group, String peer) {
    return change(() -> operations.remove(group, peer));
  }

  @Override
  public CompletionStage<Change> transfer(String group, String peer) {
    return change(() -> operations.transfer(group, peer));
  }

  @Override
  public CompletionStage<Forgotten> forget(Set<String> peers) {
    return answer(
        () ->
            majorityRecovery.forget(
                peers.stream().map(GroupOperations::peerOf).collect(Collectors.toSet()),
                operations),
        forgetting -> forgotten(peers, forgetting));
  }

  private static String named(List<String> groups) {
    return (groups.size() == 1 ? "Raft group " : "Raft groups ") + String.join(", ", groups);
  }

  private static Forgotten forgotten(Set<String> peers, ForgetImpact forgetting) {
    List<String> incomplete = numbers(forgetting.incomplete());
    List<String> empty = numbers(forgetting.empty());
    String lostWrites =
        incomplete.isEmpty() ? "" : "; the last writes may be lost in " + named(incomplete);
    String lostGroups = empty.isEmpty() ? "" : "; all data is lost in " + named(empty);
    return new Forgotten(
        incomplete,
        empty,
        "the mesh continues without "
            + String.join(", ", new TreeSet<>(peers))
            + lostWrites
            + lostGroups);
  }

  private static List<String> numbers(List<GroupId> groups) {
    return groups.stream().map(group -> Integer.toString(group.value())).toList();
  }

  private static CompletionStage<Change> change(
      Supplier<CompletionStage<GroupOperations.Change>> how) {
    return answer(how, NodeConsensus::change);
  }

  /**
   * Calls {@code how}, and converts its result or its failure to the types that {@link
   * ConsensusApi} uses.
   */
  private static <T, R> CompletionStage<R> answer(
      Supplier<CompletionStage<T>> how, Function<T, R> convert) {
    CompletionStage<T> done;
    try {
      done = how.get();
    } catch (GroupChangeException e) {
      done = CompletableFuture.failedStage(e);
    }
    return done.handle(
        (result, failure) -> {
          if (failure != null) {
            throw new CompletionException(problem(failure));
          }
          return convert.apply(result);
        });
  }

  private static Change change(GroupOperations.Change change) {
    return new Change(
        Integer.toString(change.group().value()),
        change.peer().value(),
        text(change.outcome()),
        words(change));
  }

  private static String words(GroupOperations.Change change) {
    String sentence = change.peer() + " %s " + change.group().describe();
    return switch (change.outcome()) {
      case VOTER -> sentence.formatted("is now a voter of") + MAY_MOVE_BACK;
      case LEARNER ->
          sentence.formatted("is a learner of")
              + " and its log has not caught up yet; run the command again to make it a voter";
      case REMOVED -> sentence.formatted("is no longer a member of") + MAY_MOVE_BACK;
      case LEADER -> sentence.formatted("is becoming the leader of") + MAY_MOVE_BACK;
      case UNCHANGED -> sentence.formatted("already had this role in");
    };
  }

  /**
   * Converts the failure of a refused group operation to the {@link Problem} that the client sees.
   */
  static Throwable problem(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof GroupChangeException refusal) {
      return switch (refusal.reason()) {
        case UNKNOWN -> new Problem(404, "unknown", refusal.getMessage());
        case CONFLICT -> new Problem(409, "conflict", refusal.getMessage());
      };
    } else if (cause instanceof ReplicatedLogException refusal) {
      return problem(refusal);
    }
    return cause;
  }

  private static Problem problem(ReplicatedLogException refusal) {
    return switch (refusal.reason()) {
      case OVERLOADED -> new Problem(429, "too-much", refusal.getMessage());
      case OUTCOME_UNKNOWN -> Problem.outcomeUnknown(refusal.getMessage());
      case UNAVAILABLE, TOO_LARGE -> new Problem(503, "unavailable", refusal.getMessage());
    };
  }

  private static String text(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
