package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;

/**
 * A correct client that calls at a steady rate, whether it gets answers or not. It gives a call up
 * after five time-outs, as a peer does with the default settings.
 */
final class ImpatientClient {
  static final PeerId ID = new PeerId("impatient");
  static final int CALL_TIMEOUT_TICKS = 5 * Pbft.TIMEOUT_TICKS;

  private final PbftSimulation world;
  private final int ticksPerCall;

  /** The handle of a call is the tick in which the call began. */
  private final PbftClient<Long> client;

  private long ticks;
  private int answers;

  ImpatientClient(PbftSimulation world) {
    this.world = world;
    this.ticksPerCall = (int) world.random.between(2, Pbft.TIMEOUT_TICKS);
    this.client = new PbftClient<>(world.group, new TestKeys(ID), 1);
  }

  void onTick() {
    ticks++;
    client
        .onTick(began -> ticks - began >= CALL_TIMEOUT_TICKS)
        .forEach(again -> world.sendHonestly(ID, again));
    if (ticks % ticksPerCall == 0) {
      PbftEffect.Send send = client.propose(Bytes.utf8("tick " + ticks), ticks);
      world.invariants.onIssued((Request) send.message());
      world.sendHonestly(ID, send);
    }
  }

  void onReply(PeerId replica, Reply reply) {
    if (client.onReply(replica, reply).isPresent()) {
      world.invariants.onAccepted(reply);
      answers++;
    }
  }

  int answers() {
    return answers;
  }
}
