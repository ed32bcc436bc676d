package dev.mesh.lock.service;

import dev.mesh.client.lock.SessionClock;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.locks.LockTable;
import dev.mesh.protocols.locks.LockTable.Grant;
import dev.mesh.protocols.locks.SessionExpiry;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Consumer;

/** Hosts this peer's copy of the {@link LockTable}. */
final class LockMachine implements ReplicatedMachine {
  private final SessionExpiry expiry;
  private final Consumer<Grant> onGrant;
  private LockTable table = new LockTable();

  /**
   * @param onGrant called for each waiting request that is granted; must not block
   */
  LockMachine(SessionExpiry expiry, Consumer<Grant> onGrant) {
    this.expiry = expiry;
    this.onGrant = onGrant;
  }

  @Override
  public Bytes apply(Bytes bytes) {
    LockCommand command = LockCommand.fromBytes(bytes);
    Bytes answer = table.apply(command).toBytes();
    expiry.applied(command, table, SessionClock.now().monotonicMillis());
    table.takeGrants().forEach(onGrant);
    return answer;
  }

  @Override
  public Bytes query(Bytes bytes) {
    try {
      return LockQuery.fromBytes(bytes).answer(table);
    } catch (MalformedException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    out.write(table.toBytes().toArray());
  }

  @Override
  public void readSnapshot(InputStream in) throws IOException {
    table = LockTable.fromBytes(Bytes.wrap(in.readAllBytes()));
    expiry.replaced(table, SessionClock.now().monotonicMillis());
  }
}
