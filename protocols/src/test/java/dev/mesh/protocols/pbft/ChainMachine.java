package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Digests;

/** A state machine whose state is a digest of all commands so far. Each answer is that digest. */
final class ChainMachine implements ClientTable.Machine {
  private Bytes state = Bytes.EMPTY;

  @Override
  public Bytes execute(PeerId client, Bytes command) {
    state = Digests.of(new BinaryWriter(64).append(state).append(command).done());
    return state;
  }

  @Override
  public Bytes snapshot() {
    return state;
  }

  @Override
  public void restore(Bytes snapshot) {
    state = snapshot;
  }
}
