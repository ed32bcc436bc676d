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
 * Checks which archive, collector and limits the launcher chooses, with made-up cgroups and a JVM
 * that only prints its options.
 */
class LauncherTest {
  private static final String ASKED = "-Dmesh.archive=";
  private static final String READ = "-XX:SharedArchiveFile=";
  private static final String WRITTEN = "-XX:ArchiveClassesAtExit=";
  private static final String SMALL_CACHE = "-Dmesh.store.block-cache=";

  @TempDir Path folder;
  private final Map<String, String> variables = new HashMap<>();
  private Path library;

  @BeforeEach
  void install() throws Exception {
    Path jdk = folder.resolve("jdk");
    Scripts.write(
        jdk.resolve("bin/java"),
        "printf '%s\\n' 'java.vm.version = 25.0.1' \"java.home = $JAVA_HOME\" \"$@\"");
    Files.createFile(Files.createDirectories(jdk.resolve("lib/server")).resolve("classes.jsa"));
    variables.put("JAVA_HOME", jdk.toString());
    Path home = folder.resolve("my mesh");
    Files.writeString(
        Files.createDirectories(home.resolve("bin")).resolve("mesh"),
        Files.readString(Path.of("../bin/mesh"))
            .replace("/proc/self/cgroup", folder + "/memberships")
            .replace("/sys/fs/cgroup", folder + "/cgroups"));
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

  @Test
  void obeysTheLowestLimitsOfNestedCgroupsV2() throws Exception {
    write("memberships", "0::/a/b c/d");
    write("cgroups/a/cpu.max", "25000 100000");
    write("cgroups/a/memory.max", "1073741824");
    write("cgroups/a/b c/cpu.max", "400000 100000");
    write("cgroups/a/b c/memory.max", "536870912");
    write("cgroups/a/b c/d/cpu.max", "max 100000");
    write("cgroups/a/b c/d/memory.max", "max");
    assertSmallPeer();
  }

  @Test
  void obeysCgroupsV1InsideAndOutsideOfAContainer() throws Exception {
    write("memberships", "5:cpuset:/\n4:memory:/service\n3:cpu,cpuacct:/docker/1f\n0::/");
    write("cgroups/cpu/cpu.cfs_quota_us", "25000");
    write("cgroups/cpu/cpu.cfs_period_us", "100000");
    write("cgroups/memory/memory.limit_in_bytes", "9223372036854771712");
    write("cgroups/memory/service/memory.limit_in_bytes", "536870912");
    assertSmallPeer();
  }

  @Test
  void obeysNoLimitThatIsAbsentOrThatTheUserTurnsOff() throws Exception {
    write("memberships", "2:memory:/\n1:cpu:/");
    write("cgroups/cpu/cpu.cfs_quota_us", "-1");
    write("cgroups/cpu/cpu.cfs_period_us", "100000");
    write("cgroups/memory/memory.limit_in_bytes", "9223372036854771712");
    assertEquals(Optional.empty(), option("up", SMALL_CACHE));

    write("cgroups/cpu/cpu.cfs_quota_us", "25000");
    write("cgroups/memory/memory.limit_in_bytes", "536870912");
    variables.put("JAVA_TOOL_OPTIONS", "-XX:-UseContainerSupport");
    assertEquals(Optional.empty(), option("up", SMALL_CACHE));
  }

  @Test
  void refusesAnOlderJdkWithTheRemedy() throws Exception {
    Scripts.write(folder.resolve("jdk/bin/java"), "echo 'java.vm.version = 21.0.4'");
    String launch = "bash \"$0\" up 2>&1 || echo code $?";
    String output =
        Scripts.run(variables, List.of("bash", "-c", launch, folder + "/my mesh/bin/mesh"));
    assertTrue(output.contains("version 21.0.4; set JAVA_HOME to a JDK 25 or later"), output);
    assertTrue(output.contains("code 1"), output);
  }

  @Test
  void aBuildShowsItsModulesAndReportsItsFailure() throws Exception {
    Path checkout = folder.resolve("checkout");
    write("checkout/runtime/cli/src/main/Main.java", "");
    write("checkout/runtime/bin/mesh", Files.readString(Path.of("../bin/mesh")));
    Scripts.write(
        folder.resolve("bin/mvn"),
        """
        echo '[INFO] Building Mesh protocols 0.7.0      [2/9]'
        echo '[INFO] Building jar: protocols.jar'
        echo '[ERROR] no space left'
        exit 1\
        """);
    variables.put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));
    String launch = "unset MESH_SKIP_BUILD; bash \"$0\" 2>&1 >/dev/null || echo code $?";
    String errors =
        Scripts.run(variables, List.of("bash", "-c", launch, checkout + "/runtime/bin/mesh"));
    assertEquals(
        List.of("module 2 of 9: Mesh protocols"),
        errors
            .lines()
            .filter(it -> it.contains(" s  "))
            .map(it -> it.split(" s  ", 2)[1])
            .toList());
    assertTrue(errors.contains("[ERROR] no space left"), errors);
    assertTrue(errors.contains("the build failed") && errors.contains("code 1"), errors);
  }

  private void assertSmallPeer() throws Exception {
    Scripts.write(folder.resolve("bin/nproc"), "echo 64");
    variables.put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));
    assertEquals(Optional.of("1"), option("up", "-XX:TieredStopAtLevel="));
    assertEquals(Optional.of("8MiB"), option("up", SMALL_CACHE));
    assertEquals(Optional.of("SerialGC"), option("up", "-XX:+Use"));
    assertEquals(Optional.empty(), option("up", ASKED));
    assertEquals(Optional.empty(), option("submit", WRITTEN));
    assertTrue(option("prepare", ASKED).isPresent());
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(folder.resolve(file).getParent());
    Files.writeString(folder.resolve(file), text + "\n");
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
