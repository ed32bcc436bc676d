package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.OrderedService;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.List;
import java.util.Optional;

/**
 * A group's {@link ClientTable} for one epoch. The first batch with a {@link Request#seal} is the
 * last batch. Until then, replies and snapshots are exactly those of the table.
 */
final class SealableTable implements OrderedService {
  private final ClientTable.Machine machine;
  private final ReplicaSet replicas;
  private final ClientTable table;
  private boolean hasMachine;
  private boolean isSealed;

  SealableTable(ClientTable.Machine machine, ReplicaSet replicas) {
    this.machine = machine;
    this.replicas = replicas;
    this.table = new ClientTable(machine);
  }

  /** Takes the machine as late as possible, because the epoch before uses it until then. */
  private void takeMachine() {
    if (!hasMachine) {
      hasMachine = true;
      machine.useReplicas(replicas);
    }
  }

  @Override
  public List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate) {
    takeMachine();
    if (batch.requests().stream().noneMatch(Request::isSeal)) {
      return table.deliver(sequence, batch, certificate);
    }
    List<Request> before = batch.requests().stream().takeWhile(it -> !it.isSeal()).toList();
    List<Reply> replies = table.deliver(sequence, RequestBatch.of(before), certificate);
    machine.endEpoch();
    isSealed = true;
    return replies;
  }

  @Override
  public Optional<Reply> lastReply(Lane lane) {
    return table.lastReply(lane);
  }

  @Override
  public Bytes snapshot() {
    return isSealed ? FinalSnapshot.of(table.snapshot()) : table.snapshot();
  }

  @Override
  public void restore(Bytes snapshot) {
    takeMachine();
    isSealed = isFinal(snapshot);
    table.restore(isSealed ? FinalSnapshot.contentOf(snapshot) : snapshot);
  }

  @Override
  public boolean isSealed() {
    return isSealed;
  }

  @Override
  public boolean isFinal(Bytes snapshot) {
    return FinalSnapshot.isFinal(snapshot);
  }

  @Override
  public Optional<String> unreadableAfter(long sequence) {
    return table.unreadableAfter(sequence);
  }
}
