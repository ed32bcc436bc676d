package dev.mesh.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.GroupInfo;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
  private static Optional<String> leaderIn(String groups) throws IOException {
    JsonNode json = Console.MAPPER.readTree(groups.replace('\'', '"'));
    return StatusCommand.directoryLeader(Reply.each(json, GroupInfo.class));
  }

  @Test
  void takesTheLeaderFromRaftGroupZero() throws IOException {
    String other = "{'protocol':'raft','group':'1','leader':'a'}";
    assertEquals(
        Optional.of("b"), leaderIn("[" + other + ",{'protocol':'raft','group':'0','leader':'b'}]"));
    assertEquals(Optional.empty(), leaderIn("[" + other + ",{'protocol':'raft','group':'0'}]"));
  }
}
