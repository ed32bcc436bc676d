package dev.mesh.multijvm.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.Main;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Finds and runs other programs. */
public final class Programs {
  private Programs() {}

  public static Optional<Path> find(String name) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(folder -> Path.of(folder, name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Runs a program to its end, checks that it succeeds, and returns all that it has printed. */
  public static String run(String... command) throws IOException, InterruptedException {
    Path output = Files.createTempFile("mesh-output", "");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = process.waitFor(22, TimeUnit.MINUTES);
      assertTrue(
          hasEnded && process.exitValue() == 0,
          (hasEnded ? "" : "the program has timed out:\n") + Files.readString(output));
      return Files.readString(output);
    } catch (InterruptedException e) {
      e.addSuppressed(new AssertionError("the program still runs:\n" + Files.readString(output)));
      throw e;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      Files.delete(output);
    }
  }

  /** Runs a script in a folder, like {@link #run}. The arguments are {@code $1} and so on. */
  public static String shell(Path folder, String script, Object... arguments)
      throws IOException, InterruptedException {
    Stream<Object> shell = Stream.of("bash", "-ec", "cd \"$0\"\n" + script, folder);
    return run(
        Stream.concat(shell, Stream.of(arguments)).map(String::valueOf).toArray(String[]::new));
  }

  /** Unpacks the package that this build has made. */
  public static void unpackMesh(Path folder) throws IOException, InterruptedException {
    try (Stream<Path> built = Files.list(Path.of("..", "runtime", "cli", "target"))) {
      Path archive = built.filter(it -> it.toString().endsWith(".tar.gz")).findAny().orElseThrow();
      run("tar", "-xzf", archive.toString(), "--strip-components=1", "-C", folder.toString());
    }
  }

  /**
   * Runs a command of {@code mesh} in this JVM, checks its exit code, and returns all that it has
   * printed.
   */
  public static String mesh(int exitCode, Object... arguments) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    assertEquals(
        exitCode,
        Main.execute(out, out, Stream.of(arguments).map(String::valueOf).toArray(String[]::new)),
        text::toString);
    return text.toString();
  }

  public static void assertHas(String part, String text) {
    assertTrue(text.contains(part), text);
  }
}
