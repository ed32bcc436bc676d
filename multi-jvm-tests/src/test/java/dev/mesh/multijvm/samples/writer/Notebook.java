package dev.mesh.multijvm.samples.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A user's state machine: a text that each command is appended to, without its trailing blanks. A
 * lost or repeated command changes the text.
 */
final class Notebook implements ReplicatedMachine {
  private String text = "";

  @Override
  public Bytes apply(Bytes command) {
    text += command.asUtf8().strip() + ";";
    return Bytes.utf8(text);
  }

  @Override
  public Bytes query(Bytes query) {
    return Bytes.utf8(text);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  @Override
  public void readSnapshot(InputStream in) throws IOException {
    text = new String(in.readAllBytes(), UTF_8);
  }
}
