package dev.mesh.groups;

import dev.mesh.groups.calls.CallFrame;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.ReplyRoutes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Carries the commands and reads of this peer's routers, and their replies, on the streams between
 * replicas. A stream costs far fewer thread switches than Pekko's remoting. While no stream to the
 * other peer is open, a call goes by remoting, so that it never waits for a later process of that
 * peer. Runs on the event loop.
 */
final class LinkedCalls extends AbstractBehavior<LinkedCalls.Command> {
  /** Much longer than any call waits for its reply. */
  private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(5);

  sealed interface Command {}

  /**
   * Forgets the peers that have made no call since the last sweep, such as those that have left.
   */
  record Sweep() implements Command {}

  /**
   * A call of one of this peer's routers.
   *
   * @param remote the other peer's replicas, by remoting
   */
  record Send(PeerId to, ActorRef<GroupCall> remote, GroupCall call) implements Command {}

  record Received(PeerId from, CallFrame frame) implements Command {}

  /**
   * The streams to other peers.
   *
   * @param offer sends a frame if a stream is open and has room, and returns whether it did
   * @param send sends a frame, opening a stream if need be; the frame may be lost
   */
  record Streams(BiPredicate<PeerId, Bytes> offer, BiConsumer<PeerId, Bytes> send) {}

  /** The routers of another peer, with an actor for each that sends its replies. */
  private record Caller(long number, Map<GroupId, ActorRef<GroupCall.Reply>> routers) {}

  private final Streams streams;
  private final ReplicaProxy replicas;
  private final ReplyRoutes<ActorRef<GroupCall.Reply>> routes =
      new ReplyRoutes<>(ThreadLocalRandom.current().nextLong());
  private final Map<PeerId, Caller> callers = new HashMap<>();
  private final Set<PeerId> heardSinceSweep = new HashSet<>();

  static Behavior<Command> create(Streams streams, ReplicaProxy replicas) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Sweep(), SWEEP_INTERVAL);
      return Behaviors.setup(context -> new LinkedCalls(context, streams, replicas));
    });
  }

  private LinkedCalls(ActorContext<Command> context, Streams streams, ReplicaProxy replicas) {
    super(context);
    this.streams = streams;
    this.replicas = replicas;
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Send.class, this::onSend)
        .onMessage(Received.class, this::onReceived)
        .onMessage(Sweep.class, sweep -> onSweep())
        .build();
  }

  private Behavior<Command> onSweep() {
    for (PeerId peer : List.copyOf(callers.keySet())) {
      if (!heardSinceSweep.contains(peer)) {
        callers.remove(peer).routers().values().forEach(getContext()::stop);
      }
    }
    heardSinceSweep.clear();
    return this;
  }

  private Behavior<Command> onSend(Send send) {
    GroupId group = send.call().group();
    Optional<CallFrame> frame = Optional.empty();
    if (send.call() instanceof GroupCall.Propose it) {
      frame =
          Optional.of(routes.frameOf(group, new CallFrame.Commands(it.commands()), it.replyTo()));
    } else if (send.call() instanceof GroupCall.Read it) {
      frame = Optional.of(routes.frameOf(group, new CallFrame.Reads(it.ids()), it.replyTo()));
    }
    if (frame.isEmpty() || !streams.offer().test(send.to(), frame.get().toBytes())) {
      send.remote().tell(send.call());
    }
    return this;
  }

  private Behavior<Command> onReceived(Received received) {
    CallFrame frame = received.frame();
    switch (frame.content()) {
      case CallFrame.Commands it ->
          replicas.pass(new GroupCall.Propose(frame.group(), it.commands(), replyTo(received)));
      case CallFrame.Reads it ->
          replicas.pass(new GroupCall.Read(frame.group(), it.ids(), replyTo(received)));
      case CallFrame.Replied it ->
          routes.routerOf(frame).ifPresent(router -> router.tell(it.reply()));
    }
    return this;
  }

  private ActorRef<GroupCall.Reply> replyTo(Received call) {
    PeerId peer = call.from();
    heardSinceSweep.add(peer);
    long callerNumber = call.frame().caller();
    Caller caller = callers.get(peer);
    if (caller == null || caller.number() != callerNumber) {
      if (caller != null) {
        caller.routers().values().forEach(getContext()::stop);
      }
      caller = new Caller(callerNumber, new HashMap<>());
      callers.put(peer, caller);
    }
    return caller
        .routers()
        .computeIfAbsent(
            call.frame().group(),
            group ->
                getContext()
                    .spawnAnonymous(replies(peer, group, callerNumber), ReplicaStreams.loop()));
  }

  private Behavior<GroupCall.Reply> replies(PeerId peer, GroupId group, long caller) {
    return Behaviors.receiveMessage(reply -> {
      streams
          .send()
          .accept(peer, new CallFrame(group, caller, new CallFrame.Replied(reply)).toBytes());
      return Behaviors.same();
    });
  }
}
