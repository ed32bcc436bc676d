package dev.mesh.multijvm.chaos.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.VirtualNetwork;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerLogs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a {@link SoakRun} with a network, mounts and processes of its own, which all disappear with
 * it. Only the Maven profile {@code chaos} runs this class, because its name is not that of a test.
 */
final class ChaosSoak {
  static final String NAME = "ChaosSoak";

  /** The time for the start, for the last fault and for the last checks. */
  private static final Duration EXTRA_TIME = Duration.ofMinutes(40);

  @Test
  void losesNothingAndStaysLevel(@TempDir Path folder) throws IOException, InterruptedException {
    Languages.assumeExactPython();
    Languages.buildTypeScript();
    long minutes = Long.getLong("mesh.chaos.minutes", 60);
    long seed = Long.getLong("mesh.chaos.seed", ThreadLocalRandom.current().nextLong(1_000_000));
    List<String> isolation =
        new ArrayList<>(
            VirtualNetwork.isolationCommand()
                .orElseThrow(() ->
                    new AssertionError(
                        "this test needs namespaces; run it on Linux with iproute2 and util-linux")));
    isolation.addAll(List.of("--mount", "--pid", "--fork", "--kill-child", "--mount-proc"));
    List<String> arguments = List.of(folder.toString(), "" + minutes, "" + seed);
    Path log = PeerLogs.of(NAME, "test");
    try (ChildJvm run = ChildJvm.startTest(isolation, NAME, SoakRun.class, List.of(), arguments);
        InputStream output = Files.newInputStream(log)) {
      await("the end of the run")
          .atMost(EXTRA_TIME.plusMinutes(minutes))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> {
            boolean hasEnded = !run.isAlive();
            System.out.print(new String(output.readAllBytes(), UTF_8));
            return hasEnded;
          });
      assertEquals(0, run.awaitExit(Duration.ZERO), run::logTail);
    }
  }
}
