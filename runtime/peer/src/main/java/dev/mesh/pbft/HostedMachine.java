package dev.mesh.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.statemachine.inmemory.MachineAnswer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Runs an application's machine in a pBFT group. Queries are ordered like commands. If the machine
 * throws an exception, the client gets an error answer, because a hostile client must not be able
 * to stop the replicas. Thread-safe.
 */
final class HostedMachine implements ClientTable.Machine {
  private static final int COMMAND = 0;
  private static final int QUERY = 1;

  private final ReplicatedMachine machine;

  HostedMachine(ReplicatedMachine machine) {
    this.machine = machine;
  }

  static Bytes command(Bytes command) {
    return marked(COMMAND, command);
  }

  static Bytes query(Bytes query) {
    return marked(QUERY, query);
  }

  @Override
  public synchronized Bytes execute(PeerId client, Bytes request) {
    try {
      Bytes answer =
          request.at(0) == QUERY
              ? machine.query(withoutMark(request))
              : machine.apply(withoutMark(request));
      return answer.length() < Limits.MAX_COMMAND_BYTES
          ? MachineAnswer.success(answer)
          : MachineAnswer.failure(
              "the machine has run, but its answer has "
                  + answer.length()
                  + " bytes; keep answers below 128 KiB");
    } catch (RuntimeException | StackOverflowError | AssertionError e) {
      // All replicas must answer alike, so omit the message, which may differ between JVMs.
      return MachineAnswer.failure("the machine has thrown " + e.getClass().getName());
    }
  }

  @Override
  public synchronized Bytes snapshot() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      machine.writeSnapshot(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Bytes.wrap(out.toByteArray());
  }

  @Override
  public synchronized void restore(Bytes snapshot) {
    try {
      machine.readSnapshot(new ByteArrayInputStream(snapshot.toArray()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Bytes marked(int mark, Bytes bytes) {
    return new BinaryWriter(1 + bytes.length()).u8(mark).append(bytes).done();
  }

  private static Bytes withoutMark(Bytes bytes) {
    return bytes.slice(1, bytes.length() - 1);
  }
}
