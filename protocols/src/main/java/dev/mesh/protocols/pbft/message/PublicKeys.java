package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;

/** The public keys of all participants. Implementations are thread-safe. */
public interface PublicKeys {
  /** Returns whether a signature is genuine; false if the signer is unknown. */
  boolean isValid(PeerId signer, Bytes content, Bytes signature);
}
