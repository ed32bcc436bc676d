package dev.mesh.statemachine.inmemory;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.NumberedCommands;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.util.function.Predicate;

/**
 * The machine of a {@link ServiceGroup}: puts {@link NumberedCommands} in front of the service's
 * own machine. A snapshot is a mark, the senders, and the service's snapshot. A stored snapshot
 * without the mark has only the last part.
 */
public final class NumberedMachine implements ReplicatedMachine {
  private final ReplicatedMachine service;
  private final Predicate<Bytes> isKept;
  private NumberedCommands commands = new NumberedCommands();

  /**
   * @param service its commands and snapshots must not begin with {@link NumberedCommands#MARK}
   * @param isKept see {@link NumberedCommands#apply}
   */
  public NumberedMachine(ReplicatedMachine service, Predicate<Bytes> isKept) {
    this.service = service;
    this.isKept = isKept;
  }

  @Override
  public Bytes apply(Bytes command) {
    return commands.apply(command, service::apply, isKept);
  }

  @Override
  public Bytes query(Bytes query) {
    return service.query(query);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    byte[] senders = commands.toBytes().toArray();
    DataOutputStream head = new DataOutputStream(out);
    head.write(NumberedCommands.MARK);
    head.writeInt(senders.length);
    head.write(senders);
    service.writeSnapshot(out);
  }

  @Override
  public void readSnapshot(InputStream snapshot) throws IOException {
    PushbackInputStream in = new PushbackInputStream(snapshot);
    int first = in.read();
    if (first == NumberedCommands.MARK) {
      int length = new DataInputStream(in).readInt();
      commands = NumberedCommands.fromBytes(Bytes.wrap(in.readNBytes(length)));
    } else {
      in.unread(first);
      commands = new NumberedCommands();
    }
    service.readSnapshot(in);
  }
}
