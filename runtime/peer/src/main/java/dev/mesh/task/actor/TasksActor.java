package dev.mesh.task.actor;

import dev.mesh.groups.link.EventLoop;
import dev.mesh.lock.Locks;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.spec.LedgerId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The parent of this peer's task actors. It starts the worker and the actor for calls, and keeps
 * one auction for each replica of a ledger.
 *
 * <p>The worker and the actor for calls keep their state when they fail: only they know the running
 * handlers and the waiting callers, and the protocol repeats a lost message. An auction restarts,
 * because the ledger has all that it needs.
 */
final class TasksActor extends AbstractBehavior<TaskMessage> {
  static final DispatcherSelector LOOP = DispatcherSelector.fromConfig(EventLoop.DISPATCHER);

  private static final SupervisorStrategy RESTART =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(100), Duration.ofSeconds(5), 0.2);

  /** This peer has opened or lost a replica of a ledger. */
  enum ReplicasChanged implements TaskMessage {
    NOW
  }

  private record AuctionStopped(GroupId group) implements TaskMessage {}

  private record Auction(DeskHost host, ActorRef<TaskMessage> actor) {}

  /**
   * What the children are made of.
   *
   * @param replicas this peer's replicas of ledgers; other threads change the map
   * @param started called when the children take messages
   */
  record Parts(
      WorkerActor.Parts worker,
      LedgerClient client,
      Map<GroupId, DeskHost> replicas,
      Locks sessions,
      Runnable started) {}

  private final TaskActors.Environment peer;
  private final TaskRouter router;
  private final Parts parts;
  private final List<GroupId> ledgers;
  private final Map<GroupId, Auction> auctions = new HashMap<>();

  TasksActor(
      ActorContext<TaskMessage> context,
      TaskActors.Environment peer,
      TaskRouter router,
      Parts parts) {
    super(context);
    this.peer = peer;
    this.router = router;
    this.parts = parts;
    this.ledgers = peer.directory().get().ledgers();
    SupervisorStrategy resume = SupervisorStrategy.resume();
    router.setCallers(
        spawn("worker", resume, it -> new WorkerActor(it, peer, router, parts.worker())),
        spawn("calls", resume, it -> new CallsActor(it, peer, router, parts.client()::nextNumber)));
    followReplicas();
    parts.started().run();
  }

  private ActorRef<TaskMessage> spawn(
      String name,
      SupervisorStrategy onFailure,
      Function<ActorContext<TaskMessage>, Behavior<TaskMessage>> create) {
    Behavior<TaskMessage> behavior = Behaviors.setup(create::apply);
    return getContext().spawn(Behaviors.supervise(behavior).onFailure(onFailure), name, LOOP);
  }

  @Override
  public Receive<TaskMessage> createReceive() {
    return newReceiveBuilder()
        .onMessageEquals(ReplicasChanged.NOW, this::followReplicas)
        .onMessage(AuctionStopped.class, this::onAuctionStopped)
        .build();
  }

  private Behavior<TaskMessage> onAuctionStopped(AuctionStopped stopped) {
    auctions.remove(stopped.group());
    return followReplicas();
  }

  private Behavior<TaskMessage> followReplicas() {
    for (int ledger = 0; ledger < ledgers.size(); ledger++) {
      DeskHost host = parts.replicas().get(ledgers.get(ledger));
      Auction auction = auctions.get(ledgers.get(ledger));
      if (auction == null && host != null) {
        startAuction(ledger, host);
      } else if (auction != null && auction.host() != host) {
        router.removeAuction(ledger);
        getContext().stop(auction.actor());
      }
    }
    return this;
  }

  private void startAuction(int ledger, DeskHost host) {
    AuctionActor.Parts auction =
        new AuctionActor.Parts(
            new LedgerId(ledger, ledgers.size()), host, parts.sessions(), parts.client());
    ActorRef<TaskMessage> actor =
        spawn("auction-" + ledger, RESTART, it -> new AuctionActor(it, peer, router, auction));
    getContext().watchWith(actor, new AuctionStopped(ledgers.get(ledger)));
    auctions.put(ledgers.get(ledger), new Auction(host, actor));
    router.addAuction(ledger, actor);
  }
}
