package dev.mesh.surface;

import static dev.mesh.multijvm.support.Programs.shell;
import static java.util.stream.Collectors.toSet;

import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Timed;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the public names and arguments of the Python and the TypeScript package. */
@Tag("lane2")
@Timed(minutes = 5)
class PackageApiIT {
  @Test
  void pythonKeepsItsNamesAndArguments() throws IOException, InterruptedException {
    Languages.assumePython();
    verify("python", shell(Languages.PYTHON, "PYTHONPATH=. python3 -B tests/surface.py"));
  }

  @Test
  void typeScriptKeepsItsNamesAndArguments() throws IOException, InterruptedException {
    Languages.buildTypeScript();
    verify("typescript", shell(Languages.TYPESCRIPT, "node dist/test/surface.js"));
  }

  private static void verify(String list, String printed) throws IOException {
    SurfaceList.named(list).verify(printed.lines().collect(toSet()));
  }
}
