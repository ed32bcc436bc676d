package dev.mesh.pbft;

import dev.mesh.protocols.BinaryReader.MalformedException;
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
 * Runs an application's machine in a pBFT group. Queries are ordered like commands. If the machine
 * throws an exception, the client gets an error answer, because a hostile client must not be able
 * to stop the replicas. Thread-safe.
 */
final class HostedMachine implements ClientTable.Machine {
  private static final int COMMAND = 0;
  private static final int QUERY = 1;

  // The first byte of an answer. Answers are replicated state, so only the caller words a failure.
  private static final int ANSWER = 0;
  private static final int THROWN = 2;
  private static final int TOO_LARGE = 3;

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
   * Returns the machine's own answer from a result of {@link #execute}.
   *
   * @throws IllegalArgumentException if the machine has failed; the message says why
   */
  static Bytes read(Bytes result) {
    Bytes value = withoutMark(result);
    if (result.at(0) == ANSWER) {
      return value;
    }
    throw new IllegalArgumentException(
        switch (result.at(0)) {
          case THROWN -> "the machine has thrown " + value.asUtf8();
          case TOO_LARGE ->
              "the machine has run, but its answer has %s bytes; keep answers below 128 KiB"
                  .formatted(value.asUtf8());
          default ->
              "the machine has failed with the unknown code %s; run the same build at all peers"
                  .formatted(result.at(0));
        });
  }

  @Override
  public synchronized Bytes execute(PeerId client, Bytes request) {
    int mark = request.at(0);
    if (mark != COMMAND && mark != QUERY) {
      throw new MalformedException("a request has the unknown kind " + mark);
    }
    try {
      Bytes answer =
          mark == QUERY ? machine.query(withoutMark(request)) : machine.apply(withoutMark(request));
      return answer.length() < Limits.MAX_COMMAND_BYTES
          ? marked(ANSWER, answer)
          : marked(TOO_LARGE, Bytes.utf8(Integer.toString(answer.length())));
    } catch (RuntimeException | StackOverflowError | AssertionError e) {
      // All replicas must answer alike, so omit the message, which may differ between JVMs.
      return marked(THROWN, Bytes.utf8(e.getClass().getName()));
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
