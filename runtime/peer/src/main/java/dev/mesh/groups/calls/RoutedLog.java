package dev.mesh.groups.calls;

import static dev.mesh.persistence.ReplicatedLogException.Reason.TOO_LARGE;
import static dev.mesh.persistence.ReplicatedLogException.Reason.UNAVAILABLE;

import dev.mesh.groups.calls.LocalCall.Kind;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The replicated log as this peer's actors use it. A command goes straight to the group's replica
 * in this JVM if that replica leads. All other calls go through the group's {@link GroupRouter}.
 */
public final class RoutedLog implements ReplicatedLog {
  private static final Duration ROUTER_PAUSE = Duration.ofMillis(50);

  private final Map<GroupId, ActorRef<GroupRouter.Command>> routers;
  private final Map<GroupId, LocalReplica> replicas;
  private final Supplier<Optional<String>> writeRefusal;
  private final OpenCalls calls;
  private final CallsUnderWay.Counter underWay;
  private final Duration callTimeout;

  /**
   * @param routers the router of each group, as a live, concurrent map
   * @param replicas the replicas of this peer, also as a live, concurrent map
   * @param writeRefusal returns why this peer accepts no writes at the moment; empty if it accepts
   *     them
   * @param callTimeout the time within which every call ends
   */
  public RoutedLog(
      Map<GroupId, ActorRef<GroupRouter.Command>> routers,
      Map<GroupId, LocalReplica> replicas,
      Supplier<Optional<String>> writeRefusal,
      ActorSystem<?> system,
      Duration callTimeout) {
    this.routers = routers;
    this.replicas = replicas;
    this.writeRefusal = writeRefusal;
    this.calls = OpenCalls.get(system);
    this.underWay = CallsUnderWay.get(system).toGroups();
    this.callTimeout = callTimeout;
  }

  @Override
  public CompletionStage<Applied> propose(GroupId group, Bytes command) {
    return propose(group, open(Kind.PROPOSE, 0, command));
  }

  @Override
  public CompletionStage<Applied> proposeOnce(GroupId group, Bytes command) {
    return propose(group, open(Kind.PROPOSE_ONCE, 0, command));
  }

  private CompletionStage<Applied> propose(GroupId group, LocalCall command) {
    if (command.bytes.length() > GroupSettings.MAX_COMMAND_BYTES) {
      command.fail(
          TOO_LARGE,
          "a command of %d bytes is larger than %d; split it, or store its data elsewhere"
              .formatted(command.bytes.length(), GroupSettings.MAX_COMMAND_BYTES));
      return command;
    }
    LocalReplica local = replicas.get(group);
    if (local != null && local.isLeader() && writeRefusal.get().isEmpty()) {
      local.propose(command);
      return command;
    }
    return route(group, command);
  }

  @Override
  public CompletionStage<Long> readIndex(GroupId group) {
    return route(group, open(Kind.READ, 0, Bytes.EMPTY)).thenApply(Applied::index);
  }

  @Override
  public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
    return route(group, open(Kind.QUERY, atLeast, query)).thenApply(Applied::answer);
  }

  private LocalCall open(Kind kind, long atLeast, Bytes bytes) {
    return underWay.add(calls.open(new LocalCall(kind, atLeast, bytes), callTimeout));
  }

  private CompletionStage<Applied> route(GroupId group, LocalCall call) {
    route(group, call, callTimeout.toMillis() / 2);
    return call;
  }

  /**
   * Waits for the router of a new group, because a caller can learn of the group before it starts.
   */
  private void route(GroupId group, LocalCall call, long millisLeft) {
    ActorRef<GroupRouter.Command> router = routers.get(group);
    if (router != null) {
      router.tell(call);
    } else if (millisLeft > 0 && !call.isDone()) {
      calls.runAfter(ROUTER_PAUSE, () -> route(group, call, millisLeft - ROUTER_PAUSE.toMillis()));
    } else {
      call.fail(
          UNAVAILABLE,
          "this peer does not know %s; it knows %s"
              .formatted(
                  group.describe(),
                  routers.keySet().stream().map(GroupId::value).sorted().toList()));
    }
  }
}
