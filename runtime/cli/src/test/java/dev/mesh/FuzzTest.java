package dev.mesh;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.code_intelligence.jazzer.Jazzer;
import dev.mesh.groups.link.LinkFuzzer;
import dev.mesh.http.HttpFuzzer;
import dev.mesh.http.wire.ConnectionFuzzer;
import dev.mesh.peer.protocols.WireFuzzer;
import dev.mesh.task.actor.ServiceFuzzer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lets Jazzer feed the decoders that face the network. A decoder may refuse its input, but must not
 * hang, exhaust the heap, or fail in an unexpected way. {@code -Dmesh.fuzz.inputs} sets the number
 * of inputs for each target. A time would not do, because loading the classes can use it up.
 */
@Tag("long")
class FuzzTest {
  private static final int INPUTS = Integer.getInteger("mesh.fuzz.inputs", 100_000);

  @ParameterizedTest
  @ValueSource(
      classes = {
        LinkFuzzer.class,
        ServiceFuzzer.class,
        WireFuzzer.class,
        HttpFuzzer.class,
        ConnectionFuzzer.class
      })
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void noInputBreaksADecoder(Class<?> target) throws Exception {
    Path folder = Path.of("target", "fuzz", target.getSimpleName()).toAbsolutePath();
    Path corpus = Files.createDirectories(folder.resolve("corpus"));
    Path log = folder.resolve("log");
    Process jazzer =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Jazzer.class.getName(),
                "--target_class=" + target.getName(),
                "--instrumentation_includes=dev.mesh.**",
                // Hooks in the libraries take minutes to set, and one fails in Netty's allocator.
                "--custom_hook_includes=dev.mesh.**",
                "-runs=" + INPUTS,
                "-timeout=180",
                corpus.toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertEquals(0, jazzer.waitFor(), "Jazzer has found an input; see " + log);
    } finally {
      jazzer.destroyForcibly();
    }
  }
}
