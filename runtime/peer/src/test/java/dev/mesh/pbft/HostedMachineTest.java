package dev.mesh.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.InputStream;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;

class HostedMachineTest {
  private static final PeerId CLIENT = new PeerId("client");

  /** A machine without state, whose answer has as many bytes as the command says. */
  private static final class Filler implements ReplicatedMachine {
    @Override
    public Bytes apply(Bytes command) {
      return Bytes.wrap(new byte[Integer.parseInt(command.asUtf8())]);
    }

    @Override
    public Bytes query(Bytes query) {
      return query;
    }

    @Override
    public void writeSnapshot(OutputStream out) {}

    @Override
    public void readSnapshot(InputStream in) {}
  }

  private final HostedMachine machine = new HostedMachine(new Filler());

  private String failureOf(String command) {
    Bytes result = machine.execute(CLIENT, HostedMachine.command(Bytes.utf8(command)));
    assertFalse(result.asUtf8().contains(" "), "the replicated answer has no wording");
    return assertThrows(IllegalArgumentException.class, () -> HostedMachine.read(result))
        .getMessage();
  }

  @Test
  void theCallerWordsAFailure() {
    assertEquals("the machine has thrown java.lang.NumberFormatException", failureOf("x"));
    assertEquals(
        "the machine has run, but its answer has 200000 bytes; keep answers below 128 KiB",
        failureOf("200000"));
  }

  @Test
  void takesNoRequestOfAnUnknownKindForACommand() {
    assertThrows(MalformedException.class, () -> machine.execute(CLIENT, Bytes.utf8("z1")));
  }
}
