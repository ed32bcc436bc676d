package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorTest {
  @TempDir private Path folder;

  private String doctor(String options) {
    return TestNode.command(
        1, "doctor --port=%d --data=%s %s".formatted(Ports.free(), folder.resolve("new"), options));
  }

  @Test
  void findsATakenPortAndAFounderThatExpectsAnotherNumber() {
    int port = Ports.free();
    try (TestNode seed =
        TestNode.start(
            folder.resolve("seed"),
            "mesh.expect = 3, pekko.remote.artery.canonical.port = " + port)) {
      String lines =
          doctor(
              "--expect=2 --seeds=127.0.0.1:%d --http=%d"
                  .formatted(port, seed.node().httpAddress().getPort()));
      assertHas(
          "expects 3 founders, and this peer 2 -> give all founders the same --expect", lines);
      assertHas("is in use or forbidden -> stop the program that has it, or change --http", lines);
      assertHas("ok     clock   the clock of 127.0.0.1:" + port, lines);
    }
    assertFalse(Files.exists(folder.resolve("new")));
  }

  @Test
  void findsAForeignHostAndAFullDisk() throws IOException {
    String lines =
        doctor(
            "--insecure --host=203.0.113.9 --config="
                + Files.writeString(folder.resolve("huge.conf"), "mesh.store.max-log = 1 PiB"));
    assertHas("WRONG  host    '203.0.113.9' is not an address of this machine", lines);
    assertHas("WRONG  disk", lines);
  }

  @Test
  void findsALowLimitOfOpenFiles() {
    assertHas("open files is 1024 -> raise it to 8192", Doctor.openFiles(1024).text());
    assertEquals(Optional.empty(), Doctor.openFiles(8192).remedy());
  }

  @Test
  void aSlowAnswerIsNotTakenForAWrongClock() {
    assertEquals(Optional.empty(), SeedChecks.clock("seed", 0, 4_900, 5_000).remedy());
    assertHas(
        "differs by 2000 ms -> run NTP", SeedChecks.clock("seed", 3_000, 1_000, 3_010).text());
  }
}
