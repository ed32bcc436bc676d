package dev.mesh.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Runs an application's machine in a pBFT group. Queries are ordered like commands. An exception
 * becomes the answer, because a hostile client must not be able to stop the replicas. Thread-safe.
 */
final class HostedMachine implements ClientTable.Machine {
  private static final int COMMAND = 0;
  private static final int QUERY = 1;
  private static final int ANSWER = 0;
  private static final int FAILURE = 1;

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

  /**
   * Returns the machine's own answer.
   *
   * @throws IllegalArgumentException if the machine has failed
   */
  static Bytes unwrap(Bytes answer) {
    if (answer.at(0) == FAILURE) {
      throw new IllegalArgumentException(withoutMark(answer).asUtf8());
    }
    return withoutMark(answer);
  }

  @Override
  public synchronized Bytes execute(PeerId client, Bytes request) {
    try {
      Bytes answer =
          request.at(0) == QUERY
              ? machine.query(withoutMark(request))
              : machine.apply(withoutMark(request));
      return answer.length() < Limits.MAX_COMMAND_BYTES
          ? marked(ANSWER, answer)
          : marked(
              FAILURE,
              Bytes.utf8(
                  "the machine has run, but its answer has "
                      + answer.length()
                      + " bytes; keep answers below 128 KiB"));
    } catch (RuntimeException | StackOverflowError | AssertionError e) {
      // All replicas must answer alike, so omit the message, which may differ between JVMs.
      return marked(FAILURE, Bytes.utf8("the machine has thrown " + e.getClass().getName()));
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
