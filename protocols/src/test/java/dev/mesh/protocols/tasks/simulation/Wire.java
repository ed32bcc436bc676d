package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import java.util.List;
import java.util.function.Consumer;

/** Carries the messages between the peers in their binary form. */
final class Wire {
  enum Type {
    CALLS,
    ANSWERS,
    REPORT,
    ORDERS
  }

  /**
   * A message to the leader of a ledger, or from it.
   *
   * @param term the term of that leader
   */
  record Message(Type type, SimulatedLedger ledger, long term, Bytes body) {}

  final Network<Message> network;
  private final World world;

  Wire(World world) {
    this.world = world;
    this.network = new Network<>(world.events, world.draws.fork(), this::receive);
  }

  /** Returns an answer as its caller gets it. */
  static Answer asReceived(Answer answer) {
    BinaryWriter out = new BinaryWriter(256);
    TaskCodec.write(answer, 2, out);
    return BinaryReader.readWhole(out.done(), TaskCodec::readAnswer);
  }

  void sendCalls(PeerId from, PeerId to, SimulatedLedger ledger, List<Call> calls) {
    calls.forEach(call -> world.coverage.add(call.getClass()));
    send(from, to, Type.CALLS, ledger, out -> out.list(calls, TaskCodec::write));
  }

  void sendAnswers(PeerId from, PeerId to, SimulatedLedger ledger, List<Answer> answers) {
    send(
        from,
        to,
        Type.ANSWERS,
        ledger,
        out ->
            out.list(
                answers, (it, bytes) -> TaskCodec.write(it, ledger.isAtLevel2() ? 2 : 1, bytes)));
  }

  void send(PeerId from, PeerId to, SimulatedLedger ledger, WorkerReport report) {
    send(from, to, Type.REPORT, ledger, out -> TaskCodec.write(report, out));
  }

  void send(PeerId from, PeerId to, SimulatedLedger ledger, Orders orders) {
    send(from, to, Type.ORDERS, ledger, out -> TaskCodec.write(orders, out));
  }

  private void send(
      PeerId from, PeerId to, Type type, SimulatedLedger ledger, Consumer<BinaryWriter> body) {
    BinaryWriter out = new BinaryWriter(256);
    body.accept(out);
    network.send(from, to, new Message(type, ledger, ledger.term(), out.done()));
  }

  private void receive(PeerId from, PeerId to, Message message) {
    SimulatedPeer peer = world.peer(to);
    SimulatedLedger ledger = message.ledger();
    if (!peer.isUp() || ledger.isReplaced()) {
      return;
    }
    BinaryReader in = new BinaryReader(message.body());
    switch (message.type()) {
      case CALLS -> ledger.receive(peer, from, in.list(TaskCodec::readCall));
      case REPORT -> ledger.receive(peer, TaskCodec.readReport(in));
      case ANSWERS -> peer.receive(ledger, in.list(TaskCodec::readAnswer));
      case ORDERS -> peer.receive(ledger, from, message.term(), TaskCodec.readOrders(in));
    }
    in.end();
  }
}
