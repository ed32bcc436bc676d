package dev.mesh.cli.start;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.Main;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DevCommandTest {
  @ParameterizedTest
  @CsvSource({
    "--http=0, is not in 1 to 65533",
    "--port=65534, is not in 1 to 65533",
    "--port=7073, overlap",
    "--peers=2, choose 1 or 3",
    "--data=pom.xml, is not a folder",
    "--config=missing, cannot read"
  })
  void refusesWrongOptions(String option, String reason) {
    assertRefused(option, ExitCode.WRONG_USAGE, reason);
  }

  @Test
  void refusesAPortThatIsInUse() throws IOException {
    try (ServerSocket taken = new ServerSocket(Ports.free(), 1, InetAddress.getLoopbackAddress())) {
      int port = taken.getLocalPort();
      assertRefused("--http=" + port, ExitCode.FAILED, "port %d is not free".formatted(port));
    }
  }

  @Test
  void aNewFolderGetsThreePeersUnlessOneIsAskedFor(@TempDir Path folder) {
    assertEquals(List.of("a", "b", "c"), DevCommand.names(folder, Optional.empty()));
    assertEquals(List.of("single"), DevCommand.names(folder, Optional.of(1)));
  }

  @ParameterizedTest
  @CsvSource({"single, 1, 3", "a, 3, 1", "c, 3, 1"})
  void aFolderKeepsItsNumberOfPeers(String peer, int count, int other, @TempDir Path folder)
      throws IOException {
    Files.createDirectory(folder.resolve(peer));
    assertEquals(count, DevCommand.names(folder, Optional.empty()).size());
    assertEquals(count, DevCommand.names(folder, Optional.of(count)).size());
    CliException refusal =
        assertThrows(CliException.class, () -> DevCommand.names(folder, Optional.of(other)));
    assertTrue(refusal.getMessage().contains("has the data of " + count), refusal::getMessage);
  }

  private static void assertRefused(String option, int exitCode, String reason) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    assertEquals(exitCode, Main.execute(out, out, "dev", option), text::toString);
    assertTrue(text.toString().contains(reason), text::toString);
  }
}
