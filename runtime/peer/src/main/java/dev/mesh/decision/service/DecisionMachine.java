package dev.mesh.decision.service;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionCommand;
import dev.mesh.protocols.decision.DecisionTable;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Function;

/** Hosts this peer's copy of the {@link DecisionTable}. Thread-safe. */
final class DecisionMachine implements ReplicatedMachine {
  private static final int FIND = 1;
  private static final int CHANGES = 2;

  private DecisionTable table = new DecisionTable();

  /** Returns a query whose answer is a {@link DecisionAnswer}. */
  static Bytes find(String id) {
    return new BinaryWriter(64).u8(FIND).text(id).done();
  }

  /** Returns a query whose answer is a page of {@code DecisionChanges}. */
  static Bytes changesAfter(long revision) {
    return new BinaryWriter(16).u8(CHANGES).i64(revision).done();
  }

  synchronized <T> T read(Function<DecisionTable, T> reader) {
    return reader.apply(table);
  }

  @Override
  public synchronized Bytes apply(Bytes command) {
    DecisionAnswer answer = table.apply(DecisionCommand.fromBytes(command));
    return answer.toBytes();
  }

  @Override
  public synchronized Bytes query(Bytes query) {
    BinaryReader in = new BinaryReader(query);
    return in.u8() == FIND
        ? table.find(in.text()).toBytes()
        : table.changesAfter(in.i64()).toBytes();
  }

  @Override
  public synchronized void writeSnapshot(OutputStream out) throws IOException {
    out.write(table.toBytes().toArray());
  }

  @Override
  public synchronized void readSnapshot(InputStream in) throws IOException {
    table = DecisionTable.fromBytes(Bytes.wrap(in.readAllBytes()));
  }
}
