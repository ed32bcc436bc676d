package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.desk.AnswerGate;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Sends the answers of one leader, and checks that it answers no call from after its term. */
final class SimulatedGate {
  final AnswerGate core = new AnswerGate();

  private final World world;
  private final SimulatedLedger ledger;
  private final SimulatedPeer leader;
  private final long term;
  private final Set<Long> callsInTerm = new HashSet<>();
  private final Set<Long> claims = new HashSet<>();

  SimulatedGate(World world, SimulatedLedger ledger, SimulatedPeer leader) {
    this.world = world;
    this.ledger = ledger;
    this.leader = leader;
    this.term = ledger.term();
  }

  void received(PeerId caller, Call call) {
    if (ledger.isLedIn(term)) {
      callsInTerm.add(call.number());
    } else if (call instanceof WorkerCall.Claim || call instanceof WorkerCall.Bid) {
      claims.add(call.number());
    }
    core.received(caller, call);
  }

  void flush() {
    core.takeAnswers().forEach(this::send);
    if (core.takeRound() && ledger.isLedIn(term)) {
      long mark = core.mark();
      leader.later(
          world.draws.between(1, 10),
          () -> {
            core.confirmed(mark);
            flush();
          });
    }
  }

  private void send(PeerId caller, List<Answer> answers) {
    for (Answer answer : answers) {
      assertTrue(
          callsInTerm.contains(answer.call()) || claims.contains(answer.call()),
          () -> "a deposed leader has sent " + answer);
    }
    world.wire.sendAnswers(leader.id, caller, ledger, answers);
  }
}
