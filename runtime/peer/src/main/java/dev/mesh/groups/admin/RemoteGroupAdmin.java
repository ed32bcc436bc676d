package dev.mesh.groups.admin;

import static dev.mesh.groups.calls.GroupChangeException.Reason.CONFLICT;
import static dev.mesh.persistence.ReplicatedLogException.Reason.OUTCOME_UNKNOWN;
import static dev.mesh.persistence.ReplicatedLogException.Reason.UNAVAILABLE;

import dev.mesh.groups.calls.CallSettings;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Sends each request about a group to the group's leader. It first asks the last known leader. A
 * replica that does not lead names the new leader. If the replica knows no leader or does not
 * answer, the next voter is asked. The attempts end when a leader has answered, or after {@code
 * mesh.replication.call-timeout}.
 */
public final class RemoteGroupAdmin implements GroupAdmin {
  private final OpenCalls calls;
  private final CallSettings settings;
  private final Supplier<Directory> directory;
  private final Function<PeerId, Optional<ActorRef<GroupCall>>> replicas;

  /** For each group, the leader that answered most recently. */
  private final Map<GroupId, PeerId> leaders = new ConcurrentHashMap<>();

  /**
   * @param directory returns the latest directory that this peer knows
   * @param replicas returns the address of a peer's replicas; empty if the peer is unknown
   */
  RemoteGroupAdmin(
      ActorSystem<?> system,
      CallSettings settings,
      Supplier<Directory> directory,
      Function<PeerId, Optional<ActorRef<GroupCall>>> replicas) {
    this.calls = OpenCalls.get(system);
    this.settings = settings;
    this.directory = directory;
    this.replicas = replicas;
  }

  /** Creates an instance for the groups of {@code directory} at the peers in {@code refs}. */
  public static RemoteGroupAdmin of(
      ActorSystem<?> system, CallSettings settings, Supplier<Directory> directory, PeerRefs refs) {
    return new RemoteGroupAdmin(
        system, settings, directory, peer -> refs.at(peer, PeerActor.REPLICAS));
  }

  @Override
  public CompletionStage<Long> reconfigure(GroupId group, Membership next) {
    return call(group, true, replyTo -> new GroupCall.Reconfigure(group, next, replyTo))
        .thenApply(reply -> ((GroupCall.Done) reply).index());
  }

  @Override
  public CompletionStage<Void> transfer(GroupId group, PeerId to) {
    return call(group, true, replyTo -> new GroupCall.Transfer(group, to, replyTo))
        .thenApply(done -> null);
  }

  @Override
  public CompletionStage<GroupStatus> status(GroupId group) {
    return call(group, false, replyTo -> new GroupCall.GetLeaderStatus(group, replyTo))
        .thenApply(reply -> ((GroupCall.LeaderStatus) reply).status());
  }

  /**
   * @param isChange whether the request changes the group; if so, an unanswered attempt may have
   *     taken effect
   */
  private CompletionStage<GroupCall.AdminReply> call(
      GroupId group,
      boolean isChange,
      Function<ActorRef<GroupCall.AdminReply>, GroupCall> message) {
    GroupEntry entry = directory.get().groups().get(group);
    if (entry == null) {
      return CompletableFuture.failedStage(
          new ReplicatedLogException(UNAVAILABLE, "this peer does not know " + group.describe()));
    }
    Call call =
        calls.open(
            new Call(group, entry.members().voters(), isChange, message), settings.timeout());
    call.ask(leaders.getOrDefault(group, entry.members().voters().get(0)));
    return call;
  }

  /** One request, which goes from replica to replica until the call has ended. */
  private final class Call extends OpenCalls.Call<GroupCall.AdminReply> {
    private final GroupId group;
    private final List<PeerId> voters;
    private final boolean isChange;
    private final Function<ActorRef<GroupCall.AdminReply>, GroupCall> message;
    private final Set<PeerId> asked = ConcurrentHashMap.newKeySet();

    Call(
        GroupId group,
        List<PeerId> voters,
        boolean isChange,
        Function<ActorRef<GroupCall.AdminReply>, GroupCall> message) {
      this.group = group;
      this.voters = voters;
      this.isChange = isChange;
      this.message = message;
    }

    @Override
    public Throwable failure(String why, boolean uncertain) {
      String noAnswer = "no leader of %s has answered: %s".formatted(group.describe(), why);
      return isChange && uncertain
          ? new ReplicatedLogException(
              OUTCOME_UNKNOWN,
              noAnswer + "; the change may or may not take effect: check before trying again")
          : new ReplicatedLogException(UNAVAILABLE, noAnswer + "; nothing was done");
    }

    void ask(PeerId peer) {
      if (isDone()) {
        return;
      }
      Optional<ActorRef<GroupCall>> replica = replicas.apply(peer);
      if (replica.isEmpty()) {
        askLater(successorOf(peer));
      } else if (beginAttempt()) {
        asked.add(peer);
        calls
            .ask(replica.get(), message, settings.retryAfter())
            .whenComplete((reply, timeout) -> onReply(peer, reply));
      }
    }

    /**
     * @param reply null if none came in time
     */
    private void onReply(PeerId peer, GroupCall.AdminReply reply) {
      if (reply == null) {
        attemptLost();
        leaders.remove(group, peer);
        askLater(successorOf(peer));
      } else if (!(reply instanceof GroupCall.NotDone refusal)) {
        leaders.put(group, peer);
        complete(reply);
      } else {
        attemptRefused();
        askElsewhere(peer, refusal);
      }
    }

    private void askElsewhere(PeerId peer, GroupCall.NotDone refusal) {
      if (refusal.isLeader()) {
        completeExceptionally(new GroupChangeException(CONFLICT, refusal.why()));
      } else if (refusal.leader().isPresent() && !asked.contains(refusal.leader().get())) {
        ask(refusal.leader().get());
      } else {
        // Wait, because two replicas may briefly name each other as leader after an election.
        askLater(refusal.leader().orElseGet(() -> successorOf(peer)));
      }
    }

    private void askLater(PeerId peer) {
      calls.after(
          settings.retryInterval(),
          this,
          () -> {
            ask(peer);
            return this;
          });
    }

    private PeerId successorOf(PeerId peer) {
      return voters.get((voters.indexOf(peer) + 1) % voters.size());
    }
  }
}
