package dev.mesh.protocols.tasks.release;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.desk.EndingSimulation;
import dev.mesh.protocols.tasks.desk.SignalSimulation;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.simulation.TaskSimulation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that entries of the feature levels 2 to 4 have the verdicts and the rows that they have in
 * the releases 0.4 to 0.6, byte for byte. The logs also have upgrades, restores and discards.
 *
 * <p>The usual build compares with a recording of each release. {@code -Dmesh.release.jar=JAR}
 * names a release's {@code mesh-protocols}, and compares new seeds up to {@code
 * -Dmesh.release.level=N} with the release itself. {@code -Dmesh.transcripts.rewrite=true} then
 * records it.
 */
class RecordedLevelsTest {
  private static final String JAR = "mesh.release.jar";
  private static final int SEEDS = 600;
  private static final int EXACT_SEEDS = 15;

  static Path recordingOf(int level) {
    return Path.of("src/test/resources/dev/mesh/protocols/tasks/level-" + level + ".gz");
  }

  @ParameterizedTest
  @ValueSource(ints = {Build.LEVEL_2, Build.LEVEL_3, Build.LEVEL_4})
  void appliesEntriesAsTheRecordedReleaseDid(int level) throws IOException {
    Recording.read(recordingOf(level)).replay();
  }

  @Test
  @EnabledIfSystemProperty(named = JAR, matches = ".+")
  void appliesEntriesAsTheReleaseDoes() throws Exception {
    int level = Integer.getInteger("mesh.release.level", Build.LATEST_LEVEL - 1);
    List<LedgerLog> logs = TaskSimulation.logsThatMeetEverything(level, SEEDS);
    for (int seed = 1; seed <= EXACT_SEEDS && Behaviour.EXACT_KINDS.isAt(level); seed++) {
      logs.addAll(EndingSimulation.logsOf(seed, level));
      logs.addAll(SignalSimulation.logsOf(seed, level));
    }
    try (ReleasedLedger release = new ReleasedLedger(Path.of(System.getProperty(JAR)))) {
      Recording recording = Recording.of(logs, release::apply);
      if (Boolean.getBoolean("mesh.transcripts.rewrite")) {
        recording.write(recordingOf(level));
      }
      recording.replay();
    }
  }
}
