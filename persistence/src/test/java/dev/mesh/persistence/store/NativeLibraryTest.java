package dev.mesh.persistence.store;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lane2")
class NativeLibraryTest {
  private static final int HALTED = 7;

  @TempDir Path temp;

  /** A process that opens a store and ends as if killed: without the JVM's shutdown hooks. */
  public static final class Opener {
    public static void main(String[] arguments) {
      StoreSettings settings = StoreFixtures.settings();
      System.setProperty("os.name", arguments[1]);
      Store.open(Path.of(arguments[0]), settings);
      Runtime.getRuntime().halt(HALTED);
    }
  }

  @Test
  void aKilledProcessLeavesNoCopyOfTheLibrary() throws Exception {
    assertEquals(HALTED, openOn(System.getProperty("os.name")), () -> read(temp.resolve("output")));
    assertEquals(List.of(), libraries(temp));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Windows 11", "FreeBSD", "Haiku"})
  void namesAPlatformThatIsNotSupported(String system) throws Exception {
    assertEquals(1, openOn(system));
    String output = read(temp.resolve("output"));
    assertTrue(output.contains(system + " (") && output.contains("use Linux or macOS"), output);
  }

  /** Runs the {@link Opener}, and returns its exit code. */
  private int openOn(String system) throws Exception {
    Process opener =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + Files.createDirectory(temp.resolve("temporary")),
                "-cp",
                System.getProperty("java.class.path"),
                Opener.class.getName(),
                temp.resolve("data").toString(),
                system)
            .redirectErrorStream(true)
            .redirectOutput(temp.resolve("output").toFile())
            .start();
    assertTrue(opener.waitFor(SOON.toSeconds(), TimeUnit.SECONDS));
    return opener.exitValue();
  }

  private static List<Path> libraries(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(file -> file.getFileName().toString().contains("rocksdbjni")).toList();
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
