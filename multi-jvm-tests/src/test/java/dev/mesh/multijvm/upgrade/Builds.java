package dev.mesh.multijvm.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.cli.Main;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.testkit.PeerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the jars of the command line of this build, and of the releases. */
public final class Builds {
  /** The jar that {@code -Dmesh.previous.jar} names. */
  public static final Optional<Path> NAMED =
      Optional.ofNullable(System.getProperty("mesh.previous.jar")).map(Path::of);

  static final String RELEASE_0_3 = "9199b788";
  static final String RELEASE_0_4 = "dc99c2f7";
  static final String RELEASE_0_5 = "62b0f2dd";
  static final String RELEASE_0_6 = "2161f865";

  private static final Path RELEASES = Path.of("target", "releases").toAbsolutePath();

  private Builds() {}

  /**
   * Returns the jar of this build. Peers need it beside those of a release, because Pekko refuses a
   * peer with the libraries of the tests in a cluster without them.
   */
  public static Path current() {
    return PeerProcess.locationOf(Main.class);
  }

  /**
   * Returns the {@link #NAMED} jar, or builds the release of a commit from the history of the
   * repository. The build stays in {@code target}. Skips the test if git, Maven or the commit is
   * missing.
   */
  static synchronized Path release(String commit) throws IOException, InterruptedException {
    if (NAMED.isPresent()) {
      return NAMED.get();
    }
    Path checkout = RELEASES.resolve(commit);
    Path built = checkout.resolve("built");
    if (!Files.exists(built)) {
      build(commit, checkout);
      Files.createFile(built);
    }
    try (Stream<Path> files = Files.list(checkout.resolve("runtime/cli/target"))) {
      return files
          .filter(file -> file.getFileName().toString().matches("mesh-cli-.*(?<!-tests)\\.jar"))
          .findFirst()
          .orElseThrow();
    }
  }

  /** Returns whether a jar is of 0.6 or later. */
  static boolean hasExactKinds(Path jar) {
    return !jar.getFileName().toString().matches(".*-0\\.[1-5]\\..*");
  }

  private static void build(String commit, Path checkout) throws IOException, InterruptedException {
    if (Files.exists(checkout)) {
      TestFolders.delete(checkout);
    }
    Files.createDirectories(checkout);
    Path log = checkout.resolve("build.log");
    Path archive = checkout.resolve("sources.tar");
    assumeTrue(
        Stream.of("git", "tar", "mvn").allMatch(program -> Programs.find(program).isPresent())
            && run(Path.of(".."), log, "git", "archive", "--output=" + archive, commit) == 0,
        "building the release needs git, tar, Maven and the commit %s; fetch the whole history, or name the release's jar with -Dmesh.previous.jar"
            .formatted(commit));
    Programs.run("tar", "-xf", archive.toString(), "-C", checkout.toString());
    String[] quickBuild =
        "mvn -B -q -DskipTests -Dmesh.quick package -pl runtime/cli -am".split(" ");
    assertEquals(0, run(checkout, log, quickBuild), "the release's build has failed; see " + log);
  }

  private static int run(Path folder, Path log, String... command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      return process.waitFor();
    } finally {
      process.destroyForcibly();
    }
  }
}
