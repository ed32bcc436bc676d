package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;

/**
 * The fresh start of a workflow under the same id.
 *
 * @param lastTaken for each name, the entry of the last signal that the handler has taken
 */
public record Continuation(Bytes payload, List<String> lastTaken) {
  public Bytes toBytes() {
    return new BinaryWriter(64 + payload.length()).bytes(payload).texts(lastTaken).done();
  }

  public static Continuation fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return new Continuation(in.bytes(), in.texts());
  }
}
