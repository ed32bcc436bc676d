package dev.mesh.cli.bench.load;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalBenchTest {
  @TempDir Path temp;

  @Test
  void countsAcknowledgedEvents() {
    JournalBench.Load load = new JournalBench.Load(3, 256, Duration.ofMillis(100));
    JournalBench.Result result = JournalBench.run(temp, load);
    Counted counted = result.counted();
    assertTrue(counted.operations() >= 3, "each actor writes at least once");
    assertTrue(counted.latencies().percentileMillis(0.5) > 0);
    assertTrue(result.syncs() >= 1);
    assertTrue(counted.seconds() >= 0.1);
  }
}
