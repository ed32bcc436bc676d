package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;

/**
 * The private key of one participant, and the public keys of all. Implementations are thread-safe.
 */
public interface Signatures {
  PeerId self();

  Bytes sign(Bytes content);

  /** Returns whether a signature is genuine; false if the signer is unknown. */
  boolean isValid(PeerId signer, Bytes content, Bytes signature);
}
