package dev.mesh.protocols.pbft;

import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/** One replica of {@link Messages#GROUP}, for which a test plays all other participants. */
final class LoneReplica {
  final RecordDisk disk = new RecordDisk();
  final List<Equivocation> accusations = new ArrayList<>();
  private final List<PbftMessage> sent = new ArrayList<>();
  private final int number;
  Pbft core;
  boolean isDiskHanging;

  LoneReplica(int number) {
    this.number = number;
    restart(OptionalLong.empty());
  }

  void restart(OptionalLong lostDiskNonce) {
    sent.clear();
    core =
        new Pbft(
            Messages.GROUP,
            Limits.USUAL,
            new TestKeys(Messages.replica(number)),
            new ClientTable(new ChainMachine()));
    carryOut(core.start(disk.records, lostDiskNonce));
  }

  void from(int replica, PbftMessage... messages) {
    carryOut(core.onMessages(Messages.replica(replica), List.of(messages)));
  }

  void fromClient(Request... requests) {
    carryOut(core.onMessages(Messages.CLIENT.self(), List.of(requests)));
  }

  void votesFrom(Vote vote, int... replicas) {
    IntStream.of(replicas).forEach(replica -> from(replica, Messages.signed(replica, vote)));
  }

  void tick(int times) {
    IntStream.range(0, times).forEach(any -> carryOut(core.onTick()));
  }

  StatusReport report() {
    return core.status().own();
  }

  <M> List<M> sent(Class<M> type) {
    return sent.stream().filter(type::isInstance).map(type::cast).toList();
  }

  List<Vote> votes(Phase phase) {
    return sent(SignedVote.class).stream()
        .map(SignedVote::vote)
        .filter(it -> it.phase() == phase)
        .toList();
  }

  private void carryOut(List<PbftEffect> effects) {
    for (PbftEffect effect : effects) {
      if (effect instanceof PbftEffect.Send it) {
        sent.add(it.message());
      } else if (effect instanceof PbftEffect.Accuse it) {
        accusations.add(it.proof());
      } else if (effect instanceof PbftEffect.Persist it && !isDiskHanging) {
        disk.write(it);
        carryOut(core.onPersisted(it.number()));
      }
    }
  }

  /** Makes this backup prepared for batch A at sequence number 1 of view 0. */
  void prepareA() {
    from(0, Messages.prePrepare(0, 1, Messages.A));
    votesFrom(Messages.vote(Phase.PREPARE, 0, 1, Messages.A), 1);
  }

  /** Lets replicas 1 and 2, which are f + 1, ask for the view. */
  void othersWant(long view) {
    from(1, Messages.wants(view));
    from(2, Messages.wants(view));
  }
}
