package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.stream.IntStream;

/**
 * Cheap signatures for tests. The only protection against forgery is that each participant gets
 * just its own keys.
 */
record TestKeys(PeerId self) implements Signatures {
  static ReplicaSet group(int size) {
    return new ReplicaSet(
        Bytes.utf8("group"), IntStream.range(0, size).mapToObj(i -> new PeerId("r" + i)).toList());
  }

  @Override
  public Bytes sign(Bytes content) {
    long hash = self.value().hashCode() * 0x9E3779B97F4A7C15L;
    for (int i = 0; i < content.length(); i++) {
      hash = (hash ^ content.at(i)) * 0x100000001B3L;
    }
    return new BinaryWriter(Long.BYTES).i64(hash).done();
  }

  @Override
  public boolean isValid(PeerId signer, Bytes content, Bytes signature) {
    return new TestKeys(signer).sign(content).equals(signature);
  }
}
