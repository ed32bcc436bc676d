package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnreadableBatchTest {
  @Test
  void refusesBytesAfterTheLastCommand() {
    Bytes batch = CommandBatch.join(List.of(Bytes.utf8("one")));
    Bytes longer = new BinaryWriter(16).append(batch).u8(1).done();
    assertThrows(MalformedException.class, () -> CommandBatch.split(longer));
  }

  @Test
  void refusesAnUnknownFormat() {
    assertThrows(MalformedException.class, () -> CommandBatch.split(Bytes.utf8("z")));
  }
}
