package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandBatchTest {
  @Test
  void splitsABatchIntoItsCommands() {
    List<Bytes> commands = List.of(Bytes.utf8("one"), Bytes.EMPTY, Bytes.utf8("three"));
    assertEquals(commands, CommandBatch.split(CommandBatch.join(commands)));
  }
}
