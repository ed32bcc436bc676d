package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;

/**
 * The private key of one participant, and the public keys of all. Implementations are thread-safe.
 */
public interface Signatures extends PublicKeys {
  PeerId self();

  Bytes sign(Bytes content);
}
