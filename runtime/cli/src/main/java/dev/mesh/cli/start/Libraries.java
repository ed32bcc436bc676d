package dev.mesh.cli.start;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.client.Release;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The mesh's libraries in this installation. No public registry has them, so a new project gets
 * copies, with which it also builds on other machines. The methods return the contents of the
 * copies, by their paths in the project.
 *
 * @param home the unpacked package, or the folder {@code runtime} of a source tree
 */
record Libraries(Path home) {
  private static final List<String> MODULES =
      List.of(
          "protocols",
          "persistence",
          "client",
          "runtime",
          "server",
          "cli",
          "testkit",
          "workflow-testkit",
          "langchain4j",
          "spring",
          "spring-boot-starter",
          "client-spring-boot-starter");

  /** The end of Python's copy, which lies in the folder where unittest looks for tests. */
  private static final String NO_TESTS =
      """


      def load_tests(loader: object, tests: T, pattern: object) -> T:
          \"""Keeps the discovery of unittest from importing the subpackages, which need optional packages.\"""
          return tests
      """;

  Map<String, byte[]> python() throws IOException {
    Path source = home.resolve("python/mesh");
    Map<String, byte[]> files = read(source, ".*\\.py|py\\.typed", "mesh/");
    String entry = Files.readString(source.resolve("__init__.py")) + NO_TESTS;
    files.put("mesh/__init__.py", entry.getBytes(UTF_8));
    return files;
  }

  /** Returns the sources without their development tools, because the project compiles them. */
  Map<String, byte[]> typeScript() throws IOException {
    Path source = home.resolve("typescript");
    String target = "vendor/mesh-coordinator/";
    Map<String, byte[]> files = read(source.resolve("src"), ".*\\.ts", target + "src/");
    files.put(target + "tsconfig.json", Files.readAllBytes(source.resolve("tsconfig.json")));
    ObjectNode manifest =
        (ObjectNode) Console.MAPPER.readTree(Files.readString(source.resolve("package.json")));
    manifest.remove(List.of("scripts", "devDependencies"));
    files.put(target + "package.json", manifest.toPrettyString().getBytes(UTF_8));
    return files;
  }

  Map<String, byte[]> mavenRepository() throws IOException {
    Map<String, byte[]> files = new HashMap<>();
    addArtifact(files, "parent", "pom", locate("java/mesh-parent.pom", "../pom.xml"));
    for (String module : MODULES) {
      addArtifact(files, module, "jar", jarOf(module));
      try (FileSystem jar = FileSystems.newFileSystem(jarOf(module))) {
        addArtifact(
            files, module, "pom", jar.getPath("META-INF/maven/dev.mesh/mesh-" + module, "pom.xml"));
      }
    }
    return files;
  }

  private Path jarOf(String module) {
    String name = fileName(module, "jar");
    return switch (module) {
      case "cli" -> locate(fileName("runtime", "jar"), "cli/target/" + name); // see assembly.xml
      case "testkit" -> locate("java/" + name, "../multi-jvm-tests/target/" + name);
      case "workflow-testkit" -> locate("java/" + name, "testkit/target/" + name);
      case "langchain4j" -> locate("java/" + name, "langchain4j/target/" + name);
      case "spring" -> locate("java/" + name, "spring/target/" + name);
      case "spring-boot-starter" -> locate("java/" + name, "spring/peer/target/" + name);
      case "client-spring-boot-starter" -> locate("java/" + name, "spring/client/target/" + name);
      default -> locate("lib/" + name, "cli/target/lib/" + name);
    };
  }

  private Path locate(String inPackage, String inSourceTree) {
    return home.resolve(Files.isDirectory(home.resolve("lib")) ? inPackage : inSourceTree);
  }

  private static String fileName(String module, String type) {
    return "mesh-%s-%s.%s".formatted(module, Release.version(), type);
  }

  private static void addArtifact(
      Map<String, byte[]> files, String module, String type, Path source) throws IOException {
    String path =
        "vendor/dev/mesh/mesh-%s/%s/%s"
            .formatted(module, Release.version(), fileName(module, type));
    byte[] content = Files.readAllBytes(source);
    files.put(path, content);
    files.put(path + ".sha1", sha1(content).getBytes(UTF_8)); // Maven warns without a checksum
  }

  private static String sha1(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }

  private static Map<String, byte[]> read(Path folder, String namePattern, String target)
      throws IOException {
    Map<String, byte[]> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file :
          all.filter(it -> it.getFileName().toString().matches(namePattern)).toList()) {
        files.put(target + folder.relativize(file), Files.readAllBytes(file));
      }
    }
    return files;
  }
}
