package dev.mesh.statemachine.inmemory;

import dev.mesh.persistence.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.nio.ByteBuffer;

/**
 * Encodes the answer to a query: one byte for success or failure, then the machine's answer or the
 * error message.
 */
public final class QueryAnswer {
  private static final byte ANSWER = 0;
  private static final byte FAILURE = 1;

  private QueryAnswer() {}

  static Bytes of(ReplicatedMachine machine, Bytes query) {
    try {
      return marked(ANSWER, machine.query(query));
    } catch (RuntimeException e) { // the application may throw anything
      return marked(FAILURE, Bytes.utf8(Failures.describe(e)));
    }
  }

  private static Bytes marked(byte mark, Bytes bytes) {
    ByteBuffer out = ByteBuffer.allocate(1 + bytes.length()).put(mark);
    bytes.copyTo(out);
    return Bytes.wrap(out.array());
  }

  /**
   * Returns the machine's answer.
   *
   * @throws IllegalArgumentException if the machine has failed at the query; the message says why
   */
  public static Bytes read(Bytes marked) {
    Bytes answer = marked.slice(1, marked.length() - 1);
    if (marked.at(0) == FAILURE) {
      throw new IllegalArgumentException("the machine cannot answer: " + answer.asUtf8());
    }
    return answer;
  }
}
