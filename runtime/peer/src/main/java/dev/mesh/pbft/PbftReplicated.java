package dev.mesh.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.statemachine.Replicated;
import io.netty.channel.EventLoopGroup;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Implements {@link Replicated} for a pBFT group. The group's primary is reported as the leader.
 */
record PbftReplicated(PbftGroup pbft, HostedMachine machine, EventLoopGroup loop)
    implements Replicated {
  @Override
  public String name() {
    return pbft.name();
  }

  @Override
  public CompletionStage<Bytes> propose(Bytes command) {
    return pbft.propose(HostedMachine.command(command)).thenApply(HostedMachine::read);
  }

  @Override
  public CompletionStage<Bytes> read(Bytes query) {
    return pbft.read(HostedMachine.query(query)).thenApply(HostedMachine::read);
  }

  /**
   * Reads from this peer's replica. If this peer has no replica, asks the whole group, because a
   * single other replica might lie.
   */
  @Override
  public CompletionStage<Bytes> readStale(Bytes query) {
    return pbft.status().isPresent()
        ? CompletableFuture.completedStage(machine.execute(pbft.self(), HostedMachine.query(query)))
            .thenApply(HostedMachine::read)
        : read(query);
  }

  @Override
  public boolean isLeader() {
    return pbft.isPrimary();
  }

  @Override
  public Optional<PeerId> leader() {
    return pbft.status().flatMap(PbftStatus::primary);
  }
}
