package dev.mesh.cli.start;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks which archive and collector the launcher chooses, with a JVM that only prints its options.
 */
class LauncherTest {
  private static final String ASKED = "-Dmesh.archive=";
  private static final String READ = "-XX:SharedArchiveFile=";
  private static final String WRITTEN = "-XX:ArchiveClassesAtExit=";

  @TempDir Path folder;
  private final Map<String, String> variables = new HashMap<>();
  private Path library;

  @BeforeEach
  void install() throws Exception {
    Path jdk = folder.resolve("jdk");
    Scripts.write(
        jdk.resolve("bin/java"),
        "printf '%s\\n' 'java.vm.version = 17.0.1' \"java.home = $JAVA_HOME\" \"$@\"");
    Files.createFile(Files.createDirectories(jdk.resolve("lib/server")).resolve("classes.jsa"));
    variables.put("JAVA_HOME", jdk.toString());
    Path home = folder.resolve("my mesh");
    Files.copy(
        Path.of("../bin/mesh"), Files.createDirectories(home.resolve("bin")).resolve("mesh"));
    Files.createFile(home.resolve("mesh-runtime-1.jar"));
    library = Files.createDirectory(home.resolve("lib")).resolve("mesh-client-1.jar");
    Files.writeString(library, "one");
  }

  @Test
  void peersAndCommandsReadOnlyAWholeArchive() throws Exception {
    Path archive = Path.of(option("up", ASKED).orElseThrow() + "-5.jsa");
    Files.writeString(archive, "123");
    assertEquals(Optional.empty(), option("up", READ));
    Files.writeString(archive, "12345");
    assertEquals(Optional.of(archive.toString()), option("up", READ));
    assertEquals(Optional.of(archive.toString()), option("submit", READ));
    assertEquals(Optional.empty(), option("up", ASKED));
    variables.put("MESH_JAVA_OPTS", "-XX:AOTCache=mine");
    assertEquals(Optional.empty(), option("up", READ));
  }

  @Test
  void anotherBuildWithTheSameTimeAndSizeGetsAnotherArchive() throws Exception {
    Optional<String> before = option("up", ASKED);
    FileTime time = Files.getLastModifiedTime(library);
    Files.setLastModifiedTime(Files.writeString(library, "two"), time);
    assertNotEquals(before, option("up", ASKED));
  }

  @Test
  void onlyPrepareWritesIfArchivesAreSkipped() throws Exception {
    variables.put("MESH_SKIP_ARCHIVE", "1");
    assertEquals(Optional.empty(), option("up", ASKED));
    assertEquals(Optional.empty(), option("submit", WRITTEN));
    assertTrue(option("prepare", ASKED).isPresent());
  }

  @Test
  void noJvmWritesWhereItWouldFail() throws Exception {
    variables.put("MESH_JAVA_OPTS", "-javaagent:mine.jar");
    assertEquals(Optional.empty(), option("submit", WRITTEN));
    variables.remove("MESH_JAVA_OPTS");
    Files.delete(folder.resolve("jdk/lib/server/classes.jsa"));
    assertEquals(Optional.empty(), option("submit", WRITTEN));
    assertEquals(Optional.empty(), option("up", ASKED));
  }

  @Test
  void commandsKeepAnArchiveOfTheirOwnUnlessItsWriterWasKilled() throws Exception {
    Path killed = Files.write(Path.of(option("submit", WRITTEN).orElseThrow()), new byte[8]);
    Path whole = Path.of(option("submit", WRITTEN).orElseThrow());
    assertFalse(Files.exists(killed));
    Files.write(whole, new byte[] {(byte) 0xa8, (byte) 0xab, 0x0b, (byte) 0xf0});
    assertTrue(option("submit", READ).orElseThrow().endsWith("-4.jsa"));
  }

  @Test
  void aPeerOnOneProcessorHasTheSerialCollectorOnlyWithASmallHeap() throws Exception {
    Scripts.write(folder.resolve("bin/nproc"), "echo 1");
    variables.put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));
    Map<String, String> collectors =
        Map.of(
            "-Xmx512m", "SerialGC",
            "-Xmx1g", "SerialGC",
            "-XX:MaxRAM=1g -XX:MaxRAMPercentage=50", "SerialGC",
            "-XX:MaxRAM=2g -XX:MaxRAMPercentage=50.5", "G1GC",
            "-XX:MaxRAM=4g", "SerialGC",
            "-XX:MaxRAMPercentage=0.001", "SerialGC",
            "-XX:MaxHeapSize=536870912", "SerialGC",
            "-Xmx4096m", "G1GC",
            "-Xmx512m -Xmx12g", "G1GC",
            "-Xmx512m -XX:+UseZGC", "ZGC");
    for (Map.Entry<String, String> row : collectors.entrySet()) {
      variables.put("MESH_JAVA_OPTS", row.getKey());
      assertEquals(Optional.of(row.getValue()), option("up", "-XX:+Use"), row.getKey());
    }
  }

  @Test
  void aPeerOnOneProcessorCompilesLikeANewProjectUnlessTheUserChooses() throws Exception {
    Scripts.write(folder.resolve("bin/nproc"), "echo 1");
    variables.put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));
    variables.put("JAVA_TOOL_OPTIONS", "");
    for (String it : Files.readAllLines(Path.of("src/main/resources/mesh-new/jvm.config"))) {
      assertTrue(!it.startsWith("-XX") || option("up", it).equals(Optional.of("")), it);
    }
    assertEquals(Optional.empty(), option("up", "-XX:TieredStopAtLevel="));
    assertEquals(Optional.of("1"), option("submit", "-XX:TieredStopAtLevel="));

    variables.put("MESH_JAVA_OPTS", "-XX:TieredStopAtLevel=4");
    assertEquals(Optional.empty(), option("up", "-XX:MaxInlineLevel="));
  }

  /** Launches {@code command}, and returns the value of one of its JVM's options. */
  private Optional<String> option(String command, String prefix)
      throws IOException, InterruptedException {
    return Scripts.run(variables, List.of("bash", folder + "/my mesh/bin/mesh", command))
        .lines()
        .filter(it -> it.startsWith(prefix))
        .map(it -> it.substring(prefix.length()))
        .findFirst();
  }
}
