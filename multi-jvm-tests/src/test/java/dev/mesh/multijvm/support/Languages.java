package dev.mesh.multijvm.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds Python and Node, and skips a test whose language is missing or too old. */
public final class Languages {
  public static final Path PYTHON = Path.of("../runtime/python").toAbsolutePath().normalize();
  public static final Path TYPESCRIPT = PYTHON.resolveSibling("typescript");

  /** Multiplies the seeds that the libraries' tests draw. */
  public static final int SEED_FACTOR = Integer.getInteger("mesh.sim.factor", 1);

  private static boolean isTypeScriptBuilt;

  private Languages() {}

  public static void assumePython(String... modules) throws IOException, InterruptedException {
    assumeTrue(
        succeeds("python3", "-c", "import sys; assert sys.version_info >= (3, 9)"),
        "Python 3.9 or later is not installed");
    for (String module : modules) {
      assumeTrue(succeeds("python3", "-c", "import " + module), "Python lacks " + module);
    }
  }

  public static void assumeExactPython() throws IOException, InterruptedException {
    assumeTrue(
        succeeds("python3", "-c", "import sys; assert sys.version_info >= (3, 10)"),
        "exact kinds need Python 3.10 or later");
  }

  public static void assumeNode() throws IOException, InterruptedException {
    String check = "assert(parseInt(process.versions.node) >= 26)";
    assumeTrue(
        Programs.find("npm").isPresent() && succeeds("node", "-e", check),
        "Node 26 or later with npm is not installed");
  }

  /** Compiles the TypeScript package, once in this JVM. */
  public static synchronized void buildTypeScript() throws IOException, InterruptedException {
    assumeNode();
    if (!isTypeScriptBuilt) {
      Programs.shell(TYPESCRIPT, "npm install --prefer-offline --no-audit --no-fund");
      isTypeScriptBuilt = true;
    }
  }

  /** Lets the scripts in a folder import the TypeScript package. */
  public static void linkTypeScript(Path folder) throws IOException, InterruptedException {
    buildTypeScript();
    Path modules = Files.createDirectories(folder.resolve("node_modules"));
    Files.createSymbolicLink(modules.resolve("mesh-coordinator"), TYPESCRIPT);
  }

  private static boolean succeeds(String... command) throws IOException, InterruptedException {
    return Programs.find(command[0]).isPresent()
        && new ProcessBuilder(command).start().waitFor() == 0;
  }
}
