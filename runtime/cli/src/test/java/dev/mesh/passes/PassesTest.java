package dev.mesh.passes;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Tries {@code browsers.md} over HTTP at one secure peer. */
@Tag("lane2")
class PassesTest {
  @BeforeAll
  static void start(@TempDir Path folder) {
    PassFixture.start(folder);
  }

  @AfterAll
  static void stop() {
    PassFixture.peer.node().abort();
  }

  @Nested
  class Streams extends StreamCases {}

  @Nested
  class Signals extends SignalCases {}

  @Nested
  class Validity extends ValidityCases {}

  @Nested
  class Issuers extends TokenCases {}

  @Nested
  class Drawn extends DrawnCases {}
}
