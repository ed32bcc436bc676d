package dev.mesh.protocols.tasks.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.simulation.TaskSimulation;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets replicas apply the logs of the simulation in JVMs whose defaults all differ. */
@Tag("lane2")
class JvmDefaultsTest {
  private static final int SEEDS = 25;

  /** The options of each replica: other digits, cases of letters, dates, bytes and hash codes. */
  private static final List<String> REPLICAS =
      List.of(
          "-Duser.language=ar -Duser.country=EG -Duser.timezone=Africa/Cairo -Dfile.encoding=ISO-8859-6",
          "-Duser.language=tr -Duser.country=TR -Duser.timezone=Asia/Kathmandu -Dfile.encoding=UTF-16 -XX:hashCode=2",
          "-Duser.language=th -Duser.country=TH -Duser.variant=TH -Duser.timezone=Pacific/Chatham"
              + " -Dfile.encoding=US-ASCII -Dline.separator=\r\n -XX:hashCode=3");

  @Test
  void replicasWithOtherDefaultsStoreTheSameRows(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("logs.gz");
    List<LedgerLog> logs =
        new ArrayList<>(Recording.read(RecordedLevelsTest.recordingOf(2)).logs());
    LongStream.rangeClosed(1, SEEDS).forEach(seed -> logs.addAll(TaskSimulation.logsOf(seed)));
    Recording.of(logs, Recording::applyHere).write(file);

    for (String options : REPLICAS) {
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UnlockExperimentalVMOptions"));
      command.addAll(List.of(options.split(" ", -1)));
      command.addAll(
          List.of(
              "-cp",
              System.getProperty("java.class.path"),
              Recording.class.getName(),
              file.toString()));
      Path log = folder.resolve("replica.log");
      Process replica =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        int exitCode = replica.waitFor();
        String output = Files.readString(log, StandardCharsets.ISO_8859_1).replace("\0", "");
        assertEquals(0, exitCode, options + ": " + output);
      } finally {
        replica.destroyForcibly();
      }
    }
  }
}
