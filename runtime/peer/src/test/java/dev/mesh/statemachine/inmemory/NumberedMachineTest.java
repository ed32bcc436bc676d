package dev.mesh.statemachine.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.NumberedCommands;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;

class NumberedMachineTest {
  private static final Bytes ADD = Bytes.utf8("add");

  private final NumberedCommands.Sender sender = new NumberedCommands.Sender("peer");
  private final NumberedMachine machine = new NumberedMachine(new Count(), answer -> true);

  private static final class Count implements ReplicatedMachine {
    private int count;

    @Override
    public Bytes apply(Bytes command) {
      count++;
      return query(command);
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.utf8(Integer.toString(count));
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      out.write(count);
    }

    @Override
    public void readSnapshot(InputStream in) throws IOException {
      count = in.read();
    }
  }

  @Test
  void aCopyGetsTheFirstAnswerAlsoFromASnapshot() throws IOException {
    Bytes first = sender.wrap(sender.begin(), ADD);
    machine.apply(first);
    machine.apply(sender.wrap(sender.begin(), ADD));
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    machine.writeSnapshot(snapshot);
    NumberedMachine other = new NumberedMachine(new Count(), answer -> true);
    other.readSnapshot(new ByteArrayInputStream(snapshot.toByteArray()));

    assertEquals("1", other.apply(first).asUtf8());
    assertEquals("2", other.query(Bytes.EMPTY).asUtf8());
  }

  @Test
  void aCopyHasNoEffectHoweverManyCommandsHavePassedIt() {
    Bytes first = sender.wrap(sender.begin(), ADD);
    machine.apply(first);
    for (int i = 0; i < 5_000; i++) {
      machine.apply(sender.wrap(sender.begin(), ADD));
    }

    assertEquals(NumberedCommands.FORGOTTEN, machine.apply(first));
    assertEquals("5001", machine.query(Bytes.EMPTY).asUtf8());
  }

  @Test
  void aCommandThatWasGivenUpCannotFollowALaterOne() {
    long number = sender.begin();
    Bytes late = sender.wrap(number, ADD);
    sender.end(number);
    machine.apply(sender.wrap(sender.begin(), ADD));

    assertEquals(NumberedCommands.FORGOTTEN, machine.apply(late));
  }

  @Test
  void readsSnapshotsAndCommandsWithoutNumbers() throws IOException {
    machine.readSnapshot(new ByteArrayInputStream(new byte[] {7}));

    assertEquals("8", machine.apply(ADD).asUtf8());
    assertEquals("9", machine.apply(ADD).asUtf8());
  }
}
