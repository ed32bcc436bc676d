package dev.mesh.statemachine.inmemory;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Errors;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;

/**
 * Encodes the answer of an application's machine: one byte for success or failure, then the
 * machine's answer or the error message.
 */
public final class MachineAnswer {
  private static final byte ANSWER = 0;
  private static final byte FAILURE = 1;

  private MachineAnswer() {}

  static Bytes of(ReplicatedMachine machine, Bytes query) {
    try {
      return success(Errors.contain(() -> machine.query(query)));
    } catch (RuntimeException e) { // the application may throw anything
      return failure("the machine cannot answer: " + Failures.describe(e));
    }
  }

  public static Bytes success(Bytes answer) {
    return marked(ANSWER, answer);
  }

  public static Bytes failure(String message) {
    return marked(FAILURE, Bytes.utf8(message));
  }

  private static Bytes marked(byte mark, Bytes bytes) {
    return new BinaryWriter(1 + bytes.length()).u8(mark).append(bytes).done();
  }

  /**
   * Returns the machine's answer.
   *
   * @throws IllegalArgumentException if the machine has failed; the message says why
   */
  public static Bytes read(Bytes marked) {
    Bytes answer = marked.slice(1, marked.length() - 1);
    if (marked.at(0) == FAILURE) {
      throw new IllegalArgumentException(answer.asUtf8());
    }
    return answer;
  }
}
