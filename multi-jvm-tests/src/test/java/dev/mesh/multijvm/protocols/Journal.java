package dev.mesh.multijvm.protocols;

import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A state machine that joins its commands, and so shows their order. It answers with all of them.
 */
final class Journal implements ReplicatedMachine {
  private String text = "";

  @Override
  public Bytes apply(Bytes command) {
    text += command.asUtf8();
    return Bytes.utf8(text);
  }

  @Override
  public Bytes query(Bytes query) {
    return Bytes.utf8(text);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    out.write(Bytes.utf8(text).toArray());
  }

  @Override
  public void readSnapshot(InputStream in) throws IOException {
    text = Bytes.wrap(in.readAllBytes()).asUtf8();
  }
}
