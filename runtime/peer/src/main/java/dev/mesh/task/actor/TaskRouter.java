package dev.mesh.task.actor;

import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Delivers frames to the task actors of this peer, and sends frames to other peers. A message for
 * an actor that has not started is lost, like a message on the network. Thread-safe, except for
 * {@link #send}.
 */
final class TaskRouter {
  /** The actors that talk to the leaders of all ledgers. */
  private record Callers(ActorRef<TaskMessage> worker, ActorRef<TaskMessage> calls) {}

  private record Leader(PeerId peer, long term) {}

  private final TaskActors.Environment peer;
  private final Map<Integer, ActorRef<TaskMessage>> auctions = new ConcurrentHashMap<>();
  private final Map<Integer, Leader> leaders = new ConcurrentHashMap<>();
  private final Map<Integer, StallWatch> watches = new ConcurrentHashMap<>();
  private volatile Optional<Callers> callers = Optional.empty();

  TaskRouter(TaskActors.Environment peer) {
    this.peer = peer;
  }

  void setCallers(ActorRef<TaskMessage> worker, ActorRef<TaskMessage> calls) {
    callers = Optional.of(new Callers(worker, calls));
  }

  void addAuction(int ledger, ActorRef<TaskMessage> auction) {
    auctions.put(ledger, auction);
  }

  void removeAuction(int ledger) {
    auctions.remove(ledger);
  }

  Optional<PeerId> leaderOf(int ledger) {
    return Optional.ofNullable(leaders.get(ledger)).map(Leader::peer);
  }

  /** Returns the watch on this peer's calls to a ledger. */
  StallWatch callsTo(int ledger) {
    return watches.computeIfAbsent(ledger, any -> new StallWatch(MeshClock::monotonicMillis));
  }

  void tellWorker(TaskMessage message) {
    callers.ifPresent(it -> it.worker().tell(message));
  }

  void tellCalls(TaskMessage message) {
    callers.ifPresent(it -> it.calls().tell(message));
  }

  void tellAuctions(TaskMessage message) {
    auctions.values().forEach(auction -> auction.tell(message));
  }

  /** Sends a frame to a peer, which may be this one. Called on the event loop. */
  void send(PeerId to, int ledger, TaskFrame frame) {
    if (to.equals(peer.self())) {
      deliver(new TaskMessage.Received(to, ledger, frame));
    } else {
      int level = peer.directory().get().levels().current();
      frame.parts().forEach(part -> peer.send().accept(to, part.toBytes(ledger, level)));
    }
  }

  void deliver(TaskMessage.Received message) {
    TaskFrame frame = message.frame();
    if (frame instanceof TaskFrame.Leading it) {
      leaders.merge(
          message.ledger(),
          new Leader(message.sender(), it.term()),
          (known, next) -> next.term() < known.term() ? known : next);
    }
    switch (frame) {
      case TaskFrame.Answers _ -> tellCalls(message);
      case TaskFrame.Work _ -> tellWorker(message);
      case TaskFrame.Leading _, TaskFrame.NotLeading _ -> {
        tellCalls(message);
        tellWorker(message);
      }
      default ->
          Optional.ofNullable(auctions.get(message.ledger()))
              .ifPresentOrElse(auction -> auction.tell(message), () -> refuse(message));
    }
  }

  /** Tells the sender of calls or of a report that this peer has no desk for their ledger. */
  void refuse(TaskMessage.Received message) {
    Optional<PeerId> leader = peer.replicaOf(message.ledger()).flatMap(GroupStatus::leader);
    send(message.sender(), message.ledger(), new TaskFrame.NotLeading(leader));
  }
}
