package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandBatchTest {
  @Test
  void splitsABatchIntoItsCommands() {
    List<Bytes> commands = List.of(Bytes.utf8("one"), Bytes.EMPTY, Bytes.utf8("three"));
    assertEquals(commands, CommandBatch.split(CommandBatch.join(commands)));
  }

  @Test
  void carriesTheLevelOfItsLeader() {
    List<Bytes> commands = List.of(Bytes.utf8("one"));
    assertEquals(Build.BASE_LEVEL, CommandBatch.levelOf(CommandBatch.join(commands)));
    assertEquals(7, CommandBatch.levelOf(CommandBatch.join(7, commands)));
    assertEquals(commands, CommandBatch.split(CommandBatch.join(7, commands)));
  }
}
