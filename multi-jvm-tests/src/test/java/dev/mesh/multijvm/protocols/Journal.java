package dev.mesh.multijvm.protocols;

import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A state machine that joins its commands, and so shows their order. It answers a command with all
 * up to that one. It keeps each once, so a command whose outcome is unknown may be repeated.
 */
final class Journal implements ReplicatedMachine {
  private String text = "";

  @Override
  public Bytes apply(Bytes command) {
    String entry = command.asUtf8();
    if (!text.contains(entry)) {
      text += entry;
    }
    return Bytes.utf8(text.substring(0, text.indexOf(entry) + entry.length()));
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
