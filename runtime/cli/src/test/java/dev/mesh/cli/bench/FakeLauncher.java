package dev.mesh.cli.bench;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.demo.FakePeerMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Replaces {@code runtime/bin/mesh}, with which commands start peers. */
public final class FakeLauncher {
  /** The script that starts a {@link FakePeerMain}. */
  public static final String PEER =
      "exec '%s' -XX:TieredStopAtLevel=1 -cp '%s' dev.mesh.cli.demo.FakePeerMain \"$@\"";

  /** The script that starts a real peer from the tests' class path. */
  public static final String REAL_PEER =
      "exec '%s' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '%s' dev.mesh.cli.Main \"$@\"";

  private static final String PROPERTY = "mesh.launcher";

  private FakeLauncher() {}

  /**
   * Makes commands start peers with this script.
   *
   * @param script a shell script with two {@code %s}, for the java command and for the class path
   */
  public static void use(Path folder, String script) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    Path launcher = folder.resolve("launcher");
    Files.writeString(launcher, "#!/bin/sh\n" + script.formatted(java, classPath) + "\n");
    assertTrue(launcher.toFile().setExecutable(true));
    System.setProperty(PROPERTY, launcher.toString());
  }

  public static void forget() {
    System.clearProperty(PROPERTY);
  }
}
