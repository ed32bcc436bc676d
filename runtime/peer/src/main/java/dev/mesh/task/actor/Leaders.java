package dev.mesh.task.actor;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.tasks.caller.KnownLeader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * The leader of each ledger, as far as one actor knows it. The actor learns a leader from this
 * peer's replica, from the leader's announcement, or from the ledger's sharded entity. The entity
 * may be on a dead peer, so the actor also tries the ledger's members in turn. Used only by that
 * actor.
 */
final class Leaders {
  private final TaskActors.Environment peer;
  private final List<KnownLeader> known;
  private final IntConsumer introduce;

  /**
   * @param introduce sends everything that is open to the new leader of a ledger
   */
  Leaders(TaskActors.Environment peer, int count, IntConsumer introduce) {
    this.peer = peer;
    this.known = Stream.generate(KnownLeader::new).limit(count).toList();
    this.introduce = introduce;
  }

  int count() {
    return known.size();
  }

  Optional<PeerId> of(int ledger) {
    return known.get(ledger).get();
  }

  boolean areAllKnown() {
    return known.stream().allMatch(leader -> leader.get().isPresent());
  }

  /** Processes an announcement or a denial. */
  void receive(TaskMessage.Received message) {
    int ledger = message.ledger();
    if (message.frame() instanceof TaskFrame.Leading it) {
      if (update(ledger, message.sender(), it.term()) && it.restarted()) {
        introduce.accept(ledger);
      }
    } else if (message.frame() instanceof TaskFrame.NotLeading it) {
      known.get(ledger).deniedBy(message.sender(), it.leader());
    }
  }

  /** Records the leader of a term. Returns false if a later term is known. */
  boolean update(int ledger, PeerId leader, long term) {
    if (known.get(ledger).update(leader, term)) {
      introduce.accept(ledger);
    }
    return !known.get(ledger).isOutdated(term);
  }

  /** Looks for the leaders that are unknown or gone. */
  void seek() {
    Directory directory = peer.directory().get();
    List<GroupId> groups = directory.ledgers();
    Set<PeerId> live = null; // costly, and seldom needed
    for (int ledger = 0; ledger < count(); ledger++) {
      if (of(ledger).isEmpty()) {
        askReplica(ledger);
      }
      List<PeerId> members = directory.groups().get(groups.get(ledger)).members().voters();
      if (of(ledger).isPresent() && members.contains(peer.self())) {
        continue; // this peer's replica reports the next leader
      }
      if (live == null) {
        live = peer.present().get().live().keySet();
      }
      if (known.get(ledger).seek(peer.self(), members, live)) {
        if (!members.contains(peer.self())) {
          peer.locate().accept(ledger);
        }
        introduce.accept(ledger);
      }
    }
  }

  private void askReplica(int ledger) {
    peer.replicaOf(ledger)
        .ifPresent(it -> it.leader().ifPresent(leader -> update(ledger, leader, it.term())));
  }
}
