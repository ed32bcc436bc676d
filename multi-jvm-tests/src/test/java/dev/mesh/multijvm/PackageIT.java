package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.support.Programs;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unpacks the tar.gz outside the source tree, and runs it. */
@Tag("lane2")
class PackageIT {
  @Test
  void commandsTakeTheClassesOfAPreparedArchive(@TempDir Path folder) throws Exception {
    Programs.unpackMesh(folder);
    String mesh = folder.resolve("bin/mesh").toString();
    assertHas(".jsa", Programs.run(mesh, "prepare"));
    assertHas(
        "dev.mesh.cli.UpCommand source: shared objects file",
        Programs.run("env", "MESH_JAVA_OPTS=-Xlog:class+load", mesh, "up", "--help"));
  }

  @Test
  void thePackageRunsTheDemo(@TempDir Path folder) throws Exception {
    Programs.unpackMesh(folder);
    List.of(
            "config/deploy/mesh.service",
            "completions/mesh",
            "LICENSE",
            "examples/worker.py",
            "python/mesh.py",
            "javadoc/dev/mesh/Mesh.html",
            "javadoc/dev/mesh/task/Tasks.html")
        .forEach(file -> assertTrue(Files.exists(folder.resolve(file)), file));
    // This file keeps the launcher from writing a class archive, as a read-only folder would.
    Files.createFile(folder.resolve("launcher"));
    assertHas(
        "\"verified\":true",
        Programs.run(folder.resolve("bin/mesh").toString(), "demo", "--peers=1", "--json"));
    String mesh = folder.resolve("bin/mesh").toString();
    String version = Programs.run(mesh, "--version").strip();
    assertTrue(
        version.matches("mesh \\d+\\.\\d+\\.\\d+( \\(\\p{XDigit}{8,}(-dirty)?\\))?"), version);

    for (String part : List.of("bench", "demo", "migrate")) {
      assertHas("\n  %s ".formatted(part), Programs.run(mesh, "--help"));
      Files.delete(
          folder.resolve("lib/mesh-cli-%s-%s.jar".formatted(version.split(" ", 3)[1], part)));
      assertFalse(Programs.run(mesh, "--help").contains("\n  %s ".formatted(part)), part);
    }
  }

  @Test
  void theReleasedJarsKeepTheirClasses(@TempDir Path folder) throws Exception {
    Programs.unpackMesh(folder);
    assertJarHas(folder, "mesh-testkit-*", "dev/mesh/testkit/workflow/WorkflowKit.class");
    assertJarHas(
        folder, "mesh-spring-boot-starter-*", "dev/mesh/spring/MeshAutoConfiguration.class");
  }

  private static void assertJarHas(Path folder, String name, String entry) throws Exception {
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(folder.resolve("java"), name);
        ZipFile jar = new ZipFile(jars.iterator().next().toFile())) {
      assertTrue(jar.getEntry(entry) != null, entry);
    }
  }
}
