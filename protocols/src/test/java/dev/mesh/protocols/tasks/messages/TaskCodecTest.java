package dev.mesh.protocols.tasks.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TaskCodecTest {
  private static Bytes write(Call call) {
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(call, out);
    return out.done();
  }

  private static Call listReady(Optional<Set<String>> capabilities) {
    return new WorkerCall.ListReady(7, Set.of("agent"), capabilities, Optional.of("s"), 51);
  }

  @Test
  void keepsTheCapabilitiesOfAListOfReadyTasks() {
    for (Call call :
        List.of(
            listReady(Optional.empty()),
            listReady(Optional.of(Set.of())),
            listReady(Optional.of(Set.of("gpu", "+x"))))) {
      assertEquals(call, TaskCodec.readCall(new BinaryReader(write(call))));
    }
  }

  @Test
  void keepsASealAndItsAnswer() {
    assertEquals(new Call.Seal(7), TaskCodec.readCall(new BinaryReader(write(new Call.Seal(7)))));
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(new Answer.Sealed(7), 2, out);
    assertEquals(new Answer.Sealed(7), TaskCodec.readAnswer(new BinaryReader(out.done())));
  }

  @Test
  void writesCapabilitiesInTheFormThatEarlierReleasesRead() {
    BinaryWriter released =
        new BinaryWriter(64)
            .u8(15)
            .i64(7)
            .texts(List.of("agent", "+", "+gpu"))
            .optionalText(Optional.of("s"))
            .i32(51);

    assertEquals(released.done(), write(listReady(Optional.of(Set.of("gpu")))));
  }
}
