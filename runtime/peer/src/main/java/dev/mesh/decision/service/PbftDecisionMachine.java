package dev.mesh.decision.service;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.ByzantineDecisionTable;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.function.Function;

/** Hosts this peer's copy of the {@link ByzantineDecisionTable}. Thread-safe. */
final class PbftDecisionMachine implements ClientTable.Machine {
  /** The first byte of a query for a decision. No {@link DecisionCommand} begins with this byte. */
  private static final int FIND = 0;

  private final ByzantineDecisionTable decisions;

  PbftDecisionMachine(ReplicaSet group) {
    this.decisions = new ByzantineDecisionTable(group);
  }

  static Bytes find(String id) {
    return new BinaryWriter(128).u8(FIND).text(id).done();
  }

  synchronized <T> T read(Function<ByzantineDecisionTable, T> reader) {
    return reader.apply(decisions);
  }

  @Override
  public synchronized Bytes execute(PeerId client, Bytes command) {
    BinaryReader in = new BinaryReader(command);
    if (in.u8() != FIND) {
      return decisions.apply(client, DecisionCommand.fromBytes(command)).toBytes();
    }
    String id = in.text();
    in.end();
    return decisions.table().find(id).toBytes();
  }

  @Override
  public synchronized void useReplicas(ReplicaSet group) {
    decisions.useReplicas(group);
  }

  @Override
  public synchronized void endEpoch() {
    decisions.endEpoch();
  }

  @Override
  public synchronized Bytes snapshot() {
    return decisions.toBytes();
  }

  @Override
  public synchronized void restore(Bytes snapshot) {
    decisions.restore(snapshot);
  }
}
