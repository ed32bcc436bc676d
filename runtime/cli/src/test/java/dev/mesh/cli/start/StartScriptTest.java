package dev.mesh.cli.start;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the script of a new Maven project, with scripts in place of Maven and the JVM. */
class StartScriptTest {
  @TempDir Path folder;

  @Test
  void runsMavenOnlyAfterAChange() throws Exception {
    Scripts.write(folder.resolve("bin/java"), "echo \"$@\"");
    Scripts.write(
        folder.resolve("bin/mvn"),
        "echo Maven; mkdir -p target/classes; touch 'a b.jar'; printf 'a b.jar' >target/start/classpath");
    Files.copy(Path.of("src/main/resources/mesh-new/start"), folder.resolve("start"));
    Files.createFile(folder.resolve("pom.xml"));
    Files.createFile(Files.createDirectory(folder.resolve(".mvn")).resolve("jvm.config"));
    Path source = Files.createDirectories(folder.resolve("src/main")).resolve("Main.java");
    Files.writeString(source, "one");
    assertTrue(runsMaven());
    assertFalse(runsMaven());
    Files.writeString(source, "two");
    assertTrue(runsMaven());
    Files.delete(folder.resolve("a b.jar"));
    assertTrue(runsMaven());
  }

  private boolean runsMaven() throws Exception {
    String output =
        Scripts.run(
            Map.of("PATH", folder + "/bin:" + System.getenv("PATH"), "MESH_SKIP_ARCHIVE", "1"),
            List.of("bash", folder + "/start", "--debug"));
    assertTrue(output.endsWith("-cp a b.jar:target/classes orders.Main --debug\n"), output);
    return output.contains("Maven");
  }
}
