package dev.mesh.multijvm.samples;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Runs the tests of the newest sample on all earlier ones. */
@Tag("long")
class OlderSamplesIT extends SamplesIT {
  @Override
  List<Path> archives() throws IOException {
    return newestFirst().skip(1).toList();
  }
}
