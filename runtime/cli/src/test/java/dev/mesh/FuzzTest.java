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
 * hang, exhaust the heap, or fail in an unexpected way. {@code -Dmesh.fuzz.seconds} sets the time
 * for each target.
 */
@Tag("long")
class FuzzTest {
  private static final int SECONDS = Integer.getInteger("mesh.fuzz.seconds", 20);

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
                "-cp",
                System.getProperty("java.class.path"),
                Jazzer.class.getName(),
                "--target_class=" + target.getName(),
                "--instrumentation_includes=dev.mesh.**",
                // This hook fails in the queues of Netty's allocator.
                "--disabled_hooks=com.code_intelligence.jazzer.sanitizers.UnsafeSanitizer",
                "-max_total_time=" + SECONDS,
                "-timeout=60",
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
