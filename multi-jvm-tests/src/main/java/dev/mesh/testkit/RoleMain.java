package dev.mesh.testkit;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.nio.file.Files;

/** The program of one role in a {@link MultiNodeRun}. */
final class RoleMain {
  private RoleMain() {}

  /** Takes the names of the spec and the role. The exit code is 0 if the role passes, or else 1. */
  public static void main(String[] args) throws IOException {
    int exitCode = 1;
    try {
      Constructor<? extends MeshNodeSpec> constructor =
          Class.forName(args[0]).asSubclass(MeshNodeSpec.class).getDeclaredConstructor();
      constructor.setAccessible(true);
      MeshNodeSpec spec = constructor.newInstance();
      spec.multiNodeSpecBeforeAll();
      spec.test();
      spec.multiNodeSpecAfterAll();
      exitCode = 0;
    } catch (Exception | Error e) {
      StringWriter trace = new StringWriter();
      e.printStackTrace(new PrintWriter(trace));
      System.err.print(trace);
      Files.writeString(RoleSettings.ofThisJvm().failureOf(args[1]), trace.toString());
    } finally {
      System.exit(exitCode);
    }
  }
}
