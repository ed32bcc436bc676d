package dev.mesh.protocols.tasks.release;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.simulation.TaskSimulation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Checks that entries of feature level 2 have the verdicts and the rows that they have in release
 * 0.4, byte for byte. The logs also have upgrades from level 1, restores and discards.
 *
 * <p>The usual build compares with a recording of the release. {@code -Dmesh.level2.jar=JAR} names
 * the release's {@code mesh-protocols}, and compares new seeds with the release itself. {@code
 * -Dmesh.transcripts.rewrite=true} then records it again.
 */
class Level2Test {
  private static final String JAR = "mesh.level2.jar";
  static final Path RECORDING = Path.of("src/test/resources/dev/mesh/protocols/tasks/level-2.gz");
  private static final int SEEDS = 600;

  @Test
  void appliesEntriesAsTheRecordedReleaseDid() throws IOException {
    Recording.read(RECORDING).replay();
  }

  @Test
  @EnabledIfSystemProperty(named = JAR, matches = ".+")
  void appliesEntriesAsTheReleaseDoes() throws Exception {
    List<LedgerLog> logs = TaskSimulation.logsThatMeetEverything(Build.LEVEL_2, SEEDS);
    try (ReleasedLedger release = new ReleasedLedger(Path.of(System.getProperty(JAR)))) {
      Recording recording = Recording.of(logs, release::apply);
      if (Boolean.getBoolean("mesh.transcripts.rewrite")) {
        recording.write(RECORDING);
      }
      recording.replay();
    }
  }
}
