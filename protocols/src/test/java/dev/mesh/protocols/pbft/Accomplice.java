package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.ViewChange;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Optional;

/**
 * A liar that has the keys of all liars, and uses them to split the correct replicas. One half gets
 * each batch with the votes of all liars, and the other half gets the null request with such votes.
 * All liars give a client the same wrong answer, and hide their certificates in a view change.
 */
final class Accomplice extends Attacker {
  @Override
  void intercept(PeerId to, PbftMessage message) {
    if (keysOf(to).isPresent()) {
      send(to, message);
    } else if (message instanceof Reply it) {
      Reply lie = new Reply(it.view(), it.lane(), it.number(), Bytes.utf8("a common lie"));
      world.liarKeys().forEach(liar -> sendAs(liar, to, lie));
    } else if (message instanceof PrePrepare it) {
      Vote told = toldTo(to, it.vote());
      send(to, new PrePrepare(sign(told), world.isOnLeft(to) ? RequestBatch.NULL : it.batch()));
      voteAsAll(to, told.inPhase(Phase.PREPARE));
      voteAsAll(to, told.inPhase(Phase.COMMIT));
    } else if (message instanceof SignedVote it && it.signer().equals(keys.self())) {
      voteAsAll(to, toldTo(to, it.vote()));
    } else if (message instanceof ViewChange it) {
      send(to, emptied(it));
    } else if (message instanceof NewView it) {
      List<ViewChange> told = it.viewChanges().stream().map(this::emptied).toList();
      send(to, NewView.sign(world.group().groupId(), keys, it.view(), told));
    } else {
      send(to, message);
    }
  }

  private Vote toldTo(PeerId to, Vote real) {
    return world.isOnLeft(to)
        ? new Vote(real.phase(), real.view(), real.sequence(), RequestBatch.NULL.digest())
        : real;
  }

  private void voteAsAll(PeerId to, Vote vote) {
    world.liarKeys().forEach(liar -> sendAs(liar, to, vote.sign(world.group().groupId(), liar)));
  }

  /** Removes the checkpoint and the certificates from a liar's VIEW-CHANGE. */
  private ViewChange emptied(ViewChange real) {
    Bytes id = world.group().groupId();
    return keysOf(real.signer())
        .map(liar -> ViewChange.sign(id, liar, real.view(), Certificate.START, List.of()))
        .orElse(real);
  }

  private Optional<Signatures> keysOf(PeerId name) {
    return world.liarKeys().stream().filter(it -> it.self().equals(name)).findFirst();
  }

  private void sendAs(Signatures liar, PeerId to, PbftMessage message) {
    world.sendUnchecked(liar.self(), to, PbftCodec.encode(message));
  }
}
