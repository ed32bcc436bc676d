package dev.mesh.multijvm.trust;

import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.TreeMap;

/** A machine that counts how often each command has run, and answers with that count. */
final class Tally implements ReplicatedMachine {
  private final Map<String, Long> counts = new TreeMap<>();

  @Override
  public Bytes apply(Bytes command) {
    return Bytes.utf8(counts.merge(command.asUtf8(), 1L, Long::sum).toString());
  }

  @Override
  public Bytes query(Bytes query) {
    return Bytes.utf8(counts.toString());
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    data.writeInt(counts.size());
    for (Map.Entry<String, Long> count : counts.entrySet()) {
      data.writeUTF(count.getKey());
      data.writeLong(count.getValue());
    }
  }

  @Override
  public void readSnapshot(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    counts.clear();
    for (int left = data.readInt(); left > 0; left--) {
      counts.put(data.readUTF(), data.readLong());
    }
  }
}
