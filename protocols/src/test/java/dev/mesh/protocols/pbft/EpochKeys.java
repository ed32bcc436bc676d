package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Signatures;

/** {@link TestKeys} for lists in which a name's key can change. A key is a unique word. */
record EpochKeys(PeerId self, Bytes key, Roster roster) implements Signatures {
  static PublicKeys of(Roster roster) {
    return (signer, content, signature) ->
        roster.keyOf(signer).filter(key -> sign(key, content).equals(signature)).isPresent();
  }

  private static Bytes sign(Bytes key, Bytes content) {
    return new TestKeys(new PeerId(key.asUtf8())).sign(content);
  }

  @Override
  public Bytes sign(Bytes content) {
    return sign(key, content);
  }

  @Override
  public boolean isValid(PeerId signer, Bytes content, Bytes signature) {
    return of(roster).isValid(signer, content, signature);
  }
}
