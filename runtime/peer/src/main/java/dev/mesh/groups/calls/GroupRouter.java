package dev.mesh.groups.calls;

import static dev.mesh.persistence.ReplicatedLogException.Reason.UNAVAILABLE;

import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.MeshSeal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Sends this peer's calls for one group to the group's leader. It gathers calls into one message,
 * follows a replica's hint to another leader, and asks another replica if the leader is silent. A
 * query goes to this peer's own replica first, if that replica is a voter, and then to the leader.
 * Every call ends within the call time-out, which {@link RoutedLog} sets.
 */
public final class GroupRouter extends AbstractBehavior<GroupRouter.Command> {

  public sealed interface Command permits LocalCall, Replicas, LeaderChanged, Replied, Tick {}

  /**
   * The peers that hold the group now.
   *
   * @param voters the voting members, which include the leader
   * @param here this peer, if it is a voter
   */
  public record Replicas(List<PeerId> voters, Optional<PeerId> here) implements Command {}

  /** This peer's replica has learned of a new leader: the router stops waiting for the old one. */
  public record LeaderChanged(PeerId leader) implements Command {}

  private record Replied(GroupCall.Reply reply) implements Command {}

  private enum Tick implements Command {
    SEND,
    RETRY
  }

  /**
   * The group of a router.
   *
   * @param replicaAt returns the way to a peer's replicas; empty if the peer is not known
   * @param writeRefusal returns why this peer accepts no writes at the moment; empty if it accepts
   *     them
   */
  public record Group(
      GroupId id,
      Replicas replicas,
      Function<PeerId, Optional<Consumer<GroupCall>>> replicaAt,
      Supplier<Optional<String>> writeRefusal) {}

  private final TimerScheduler<Command> timers;
  private final Group group;
  private final CallSettings settings;
  private final ActorRef<GroupCall.Reply> replies;
  private final PendingCalls pending;
  private final SealGate seal;
  private final Deque<Long> toSend = new ArrayDeque<>();
  private boolean sendScheduled;
  private Replicas replicas;

  /** The replica that is believed to lead. */
  private PeerId target;

  /**
   * Creates a router that keeps its state and resumes after an exception, because no other actor
   * can answer its callers.
   */
  public static Behavior<Command> create(Group group, CallSettings settings) {
    Behavior<Command> router =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers -> new GroupRouter(context, timers, group, settings)));
    return Behaviors.supervise(router).onFailure(SupervisorStrategy.resume());
  }

  private GroupRouter(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Group group,
      CallSettings settings) {
    super(context);
    this.timers = timers;
    this.group = group;
    this.replicas = group.replicas();
    this.settings = settings;
    this.pending = new PendingCalls(settings);
    this.seal = SealGate.get(context.getSystem());
    this.replies = context.messageAdapter(GroupCall.Reply.class, Replied::new);
    this.target = replicas.here().orElse(replicas.voters().get(0));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(LocalCall.class, this::onCall)
        .onMessage(Replied.class, this::onReply)
        .onMessage(Replicas.class, this::onReplicas)
        .onMessage(LeaderChanged.class, this::onLeaderChanged)
        .onMessageEquals(Tick.SEND, this::onSend)
        .onMessageEquals(Tick.RETRY, this::onRetry)
        .build();
  }

  private Behavior<Command> onReplicas(Replicas now) {
    replicas = now;
    if (!now.voters().contains(target)) {
      target = now.here().orElse(now.voters().get(0));
    }
    return this;
  }

  /** Sends the new leader all unanswered calls that are safe to repeat. */
  private Behavior<Command> onLeaderChanged(LeaderChanged changed) {
    if (replicas.voters().contains(changed.leader())) {
      target = changed.leader();
      pending
          .idsWhere(waiting ->
              waiting.isAsked()
                  && !waiting.isAskedOf(target)
                  && waiting.call().kind != LocalCall.Kind.QUERY
                  && waiting.call().kind != LocalCall.Kind.PROPOSE_ONCE)
          .forEach(this::retry);
    }
    return this;
  }

  private Behavior<Command> onCall(LocalCall call) {
    Optional<String> refusal =
        call.kind == LocalCall.Kind.QUERY ? Optional.empty() : group.writeRefusal().get();
    if (refusal.isPresent()) {
      call.fail(UNAVAILABLE, refusal.get());
      return this;
    }
    Optional<Long> id = pending.add(call);
    if (id.isPresent()) {
      toSend.add(id.get());
      scheduleSend();
      startRetryTimer();
    }
    return this;
  }

  /**
   * Starts the retry timer. The timer runs only while calls are pending, so that an idle group
   * costs nothing.
   */
  private void startRetryTimer() {
    if (!timers.isTimerActive(Tick.RETRY)) {
      timers.startTimerWithFixedDelay(Tick.RETRY, settings.retryInterval());
    }
  }

  /**
   * Delays sending until the calls now in the mailbox have been read, so that they are sent
   * together.
   */
  private void scheduleSend() {
    if (!sendScheduled) {
      sendScheduled = true;
      getContext().getSelf().tell(Tick.SEND);
    }
  }

  private Behavior<Command> onSend() {
    sendScheduled = false;
    Optional<Consumer<GroupCall>> leader = group.replicaAt().apply(target);
    Optional<Consumer<GroupCall>> own = replicas.here().flatMap(group.replicaAt());
    Outgoing outgoing = new Outgoing();
    for (int left = toSend.size(); left > 0; left--) {
      long id = toSend.poll();
      pending.get(id).ifPresent(waiting -> send(id, waiting, leader, own, outgoing));
    }
    leader.ifPresent(outgoing::flush);
    return this;
  }

  private void send(
      long id,
      PendingCalls.Pending waiting,
      Optional<Consumer<GroupCall>> leader,
      Optional<Consumer<GroupCall>> own,
      Outgoing outgoing) {
    boolean isOwn =
        waiting.call().kind == LocalCall.Kind.QUERY && own.isPresent() && !waiting.isRepeated();
    Optional<Consumer<GroupCall>> replica = isOwn ? own : leader;
    if (waiting.call().kind.isCommand() && seal.refuses(group.id())) {
      pending.fail(id, UNAVAILABLE, MeshSeal.REFUSAL);
    } else if (replica.isEmpty()) {
      toSend.add(id);
    } else if (waiting.beginAttempt(isOwn ? replicas.here().get() : target, System.nanoTime())) {
      outgoing.add(id, waiting.call(), replica.get());
    }
  }

  /** Gathers the commands and the reads that are sent together: one message for each kind. */
  private final class Outgoing {
    private final List<GroupCall.Command> commands = new ArrayList<>();
    private final List<Long> reads = new ArrayList<>();
    private long bytes;

    void add(long id, LocalCall call, Consumer<GroupCall> replica) {
      if (call.kind == LocalCall.Kind.QUERY) {
        replica.accept(new GroupCall.Query(group.id(), id, call.atLeast, call.bytes, replies));
      } else if (call.kind == LocalCall.Kind.READ) {
        reads.add(id);
      } else {
        if (bytes + call.bytes.length() > CallSettings.MAX_MESSAGE_BYTES) {
          flush(replica);
        }
        commands.add(new GroupCall.Command(id, call.bytes));
        bytes += call.bytes.length();
      }
    }

    void flush(Consumer<GroupCall> replica) {
      if (!commands.isEmpty()) {
        replica.accept(new GroupCall.Propose(group.id(), List.copyOf(commands), replies));
        commands.clear();
        bytes = 0;
      }
      if (!reads.isEmpty()) {
        replica.accept(new GroupCall.Read(group.id(), List.copyOf(reads), replies));
        reads.clear();
      }
    }
  }

  private Behavior<Command> onReply(Replied replied) {
    GroupCall.Reply reply = replied.reply();
    switch (reply) {
      case GroupCall.Answers answers -> answers.answers().forEach(pending::answer);
      case GroupCall.NotLeader notLeader -> onNotLeader(notLeader);
      case GroupCall.Overloaded overloaded ->
          overloaded.ids().forEach(id -> pending.refuse(id, overloaded.why()));
      case GroupCall.Unknown unknown -> unknown.ids().forEach(this::retry);
    }
    return this;
  }

  /**
   * Follows the leader hint if it comes from the current target. Hints from earlier targets are
   * stale.
   */
  private void onNotLeader(GroupCall.NotLeader notLeader) {
    boolean isFromTarget =
        notLeader.ids().stream()
            .flatMap(id -> pending.get(id).stream())
            .anyMatch(waiting -> waiting.isAskedOf(target));
    if (isFromTarget) {
      target = notLeader.leader().orElseGet(() -> successorOf(target));
    }
    boolean isLeaderKnown = !isFromTarget || notLeader.leader().isPresent();
    notLeader.ids().forEach(id -> sendAgain(id, isLeaderKnown));
  }

  /**
   * Repeats a call whose latest attempt has an unknown outcome; fails the call instead if repeating
   * it is not allowed.
   */
  private void retry(long id) {
    pending
        .get(id)
        .ifPresent(waiting -> {
          waiting.call().attemptLost();
          if (waiting.call().kind == LocalCall.Kind.PROPOSE_ONCE) {
            waiting.call().giveUp("the Raft group's leader did not answer");
          } else {
            sendAgain(id, true);
          }
        });
  }

  /**
   * Queues a call for its next attempt.
   *
   * @param atOnce false if the leader is unknown, as in an election: the call then waits for the
   *     retry timer
   */
  private void sendAgain(long id, boolean atOnce) {
    pending
        .get(id)
        .filter(PendingCalls.Pending::isAsked)
        .ifPresent(waiting -> {
          waiting.endAttempt();
          toSend.add(id);
          if (atOnce) {
            scheduleSend();
          }
        });
  }

  private Behavior<Command> onRetry() {
    pending.removeEnded();
    if (pending.isEmpty()) {
      timers.cancel(Tick.RETRY);
      return this;
    }
    long nowNanos = System.nanoTime();
    long timeoutNanos = settings.retryAfter().toNanos();
    boolean targetIsSilent =
        !pending
            .idsWhere(it -> it.isAskedOf(target) && it.isOverdue(nowNanos, timeoutNanos))
            .isEmpty();
    pending.idsWhere(it -> it.isOverdue(nowNanos, timeoutNanos)).forEach(this::retry);
    if (targetIsSilent || group.replicaAt().apply(target).isEmpty()) {
      target = successorOf(target);
    }
    if (!toSend.isEmpty()) {
      scheduleSend();
    }
    return this;
  }

  private PeerId successorOf(PeerId peer) {
    int next = replicas.voters().indexOf(peer) + 1;
    return replicas.voters().get(next % replicas.voters().size());
  }
}
