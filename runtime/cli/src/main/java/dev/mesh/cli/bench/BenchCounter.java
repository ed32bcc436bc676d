package dev.mesh.cli.bench;

import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * The replicated state machine of the benchmark: counts commands, and answers each command with the
 * new count.
 */
public final class BenchCounter implements ReplicatedMachine {
  public static final String GROUP = "bench";

  private long count;

  /** Reads the count from an answer. */
  public static long read(Bytes answer) {
    return answer.buffer().getLong();
  }

  @Override
  public Bytes apply(Bytes command) {
    count++;
    return value();
  }

  @Override
  public Bytes query(Bytes query) {
    return value();
  }

  private Bytes value() {
    return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(count).array());
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    new DataOutputStream(out).writeLong(count);
  }

  @Override
  public void readSnapshot(InputStream in) throws IOException {
    count = new DataInputStream(in).readLong();
  }
}
