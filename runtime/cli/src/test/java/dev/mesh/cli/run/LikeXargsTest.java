package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.Main;
import dev.mesh.cli.client.ByteWriter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.protocols.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same awkward inputs through {@code mesh run -k} and through xargs, each in a folder of
 * its own, and compares the bytes and the files. {@code -Dmesh.sim.seed=N} draws other inputs.
 *
 * <p>In this class, each character of a string stands for one byte.
 */
class LikeXargsTest {
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);

  private static final List<String> NAME_PARTS =
      List.of(
          "a",
          " ",
          "\t",
          "\n",
          "\r",
          "'",
          "\"",
          "\\",
          "*",
          "$HOME",
          "`id`",
          ";",
          "-n",
          "%s",
          "{}",
          "{.}",
          "{#}",
          ".txt",
          "\u001b[2J",
          "\u00e9",
          "\u00ff\u00fe",
          encoded("é"),
          encoded("😀"));

  /** Sizes around the limits of a result, of a released result, and of a chunk. */
  private static final List<Integer> SIZES = List.of(0, 1, 700, 16_384, 65_537, 196_608, 400_000);

  @TempDir private static Path data;
  private static TestNode peer;

  @TempDir private Path folder;
  private final Random random = new Random(SEED);

  private record Outcome(int exitCode, Bytes stdout, String stderr, String files) {}

  @BeforeAll
  static void startPeer() {
    peer = TestNode.start(data, "mesh.tasks { exec.allow = [\"*\"], slots = 4 }");
    peer.mesh();
  }

  @AfterAll
  static void stopPeer() {
    peer.close();
  }

  @Test
  void namesKeepTheirBytes() throws Exception {
    List<String> names = new ArrayList<>(NAME_PARTS);
    Stream.generate(this::name).limit(15).forEach(names::add);
    compare(names, "printf '[%s]' \"$1\"; printf %s \"$1\" >&2; printf %s \"$1\" > \"./$1\"");
  }

  @Test
  void outputKeepsItsBytesAtAnySize() throws Exception {
    Outcome mesh = compare(outputs(), "cat ../$1.out; cat ../$1.err >&2; echo $1 > $1");
    assertTrue(mesh.stdout().length() > 400_000);
    assertNothingStored();
  }

  @Test
  void failedCommandsPrintTheOutputOfTheirLastAttempt() throws Exception {
    List<String> inputs = outputs();
    String script = "cat ../$1.out; cat ../$1.err >&2; : > $1; exit $(($1 % 3))";
    Outcome xargs = xargs(inputs, script);
    Outcome mesh = mesh(inputs, script, "--retries=1");

    assertEquals(ExitCode.SOME_FAILED, mesh.exitCode());
    assertArrayEquals(xargs.stdout().toArray(), mesh.stdout().toArray(), "seed " + SEED);
    assertEquals(xargs.files(), mesh.files());
    for (String input : inputs) {
      String written = Files.readString(folder.resolve(input + ".err"), ISO_8859_1);
      assertTrue(mesh.stderr().contains(written), "standard error of input " + input);
    }
    assertTrue(mesh.stderr().contains("ended with exit code 2"));
    assertNothingStored();
  }

  @Test
  void saysOnceThatThePeerLacksTheFolder() throws Exception {
    Path inputs = write(List.of("0", "1", "0"));
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    run(folder.resolve("missing"), inputs, "exit $1", OutputStream.nullOutputStream(), err);
    String said = err.toString(UTF_8);
    assertEquals(1, said.lines().filter(it -> it.contains("lacks the working")).count(), said);
  }

  @Test
  void failsIfStandardOutputTakesNoBytes() throws Exception {
    OutputStream closed = OutputStream.nullOutputStream();
    closed.close();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    assertEquals(ExitCode.FAILED, run(folder, write(List.of("a")), "echo $1", closed, err));
    TestNode.assertHas("cannot write to standard output", err.toString(UTF_8));
  }

  // ---- inputs

  private static String encoded(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private String name() {
    return String.join(
        "",
        random
            .ints(2 + random.nextInt(5), 0, NAME_PARTS.size())
            .mapToObj(NAME_PARTS::get)
            .toList());
  }

  /** Writes the files N.out and N.err for a command to print, and returns each N. */
  private List<String> outputs() throws IOException {
    for (String stream : List.of(".out", ".err")) {
      List<Integer> sizes = new ArrayList<>(SIZES);
      sizes.addAll(List.of(0, 0, random.nextInt(100), random.nextInt(20_000)));
      Collections.shuffle(sizes, random);
      for (int i = 0; i < sizes.size(); i++) {
        Files.write(folder.resolve(i + stream), content(sizes.get(i)));
      }
    }
    return IntStream.range(0, SIZES.size() + 4).mapToObj(Integer::toString).toList();
  }

  private byte[] content(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    byte[] text = "€ text\r\n\n \t".getBytes(UTF_8);
    if (random.nextBoolean()) {
      IntStream.range(0, size).forEach(i -> bytes[i] = text[i % text.length]);
    }
    return bytes;
  }

  private Path write(List<String> inputs) throws IOException {
    return Files.writeString(
        folder.resolve("inputs"), String.join("\0", inputs) + "\0", ISO_8859_1);
  }

  // ---- runs

  private Outcome compare(List<String> inputs, String script) throws Exception {
    Outcome xargs = xargs(inputs, script);
    Outcome mesh = mesh(inputs, script);
    assertEquals(0, xargs.exitCode(), xargs::stderr);
    assertEquals(0, mesh.exitCode(), mesh::stderr);
    assertArrayEquals(xargs.stdout().toArray(), mesh.stdout().toArray(), "seed " + SEED);
    assertArrayEquals(
        xargs.stderr().getBytes(ISO_8859_1), mesh.stderr().getBytes(ISO_8859_1), "seed " + SEED);
    assertEquals(xargs.files(), mesh.files(), "seed " + SEED);
    return mesh;
  }

  private Outcome xargs(List<String> inputs, String script) throws Exception {
    Path place = Files.createDirectory(folder.resolve("xargs"));
    Path err = folder.resolve("xargs-errors");
    Process xargs =
        new ProcessBuilder("xargs", "-0", "-n1", "sh", "-c", script, "sh")
            .directory(place.toFile())
            .redirectInput(write(inputs).toFile())
            .redirectError(err.toFile())
            .start();
    byte[] out = xargs.getInputStream().readAllBytes();
    return new Outcome(
        xargs.waitFor(), Bytes.wrap(out), Files.readString(err, ISO_8859_1), files(place));
  }

  private Outcome mesh(List<String> inputs, String script, String... options) throws Exception {
    Path place = Files.createDirectory(folder.resolve("mesh"));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode = run(place, write(inputs), script, out, err, options);
    return new Outcome(
        exitCode, Bytes.wrap(out.toByteArray()), err.toString(ISO_8859_1), files(place));
  }

  private static int run(
      Path place, Path inputs, String script, OutputStream out, OutputStream err, String... more) {
    List<String> words = new ArrayList<>(List.of("run", "--mesh=" + peer.node().url(), "-k", "-0"));
    words.addAll(List.of(more));
    words.addAll(List.of("-a", inputs.toString(), "--workdir", place.toString()));
    words.addAll(List.of("--", "sh", "-c", script, "sh"));
    return Main.execute(new ByteWriter(out), new ByteWriter(err), words.toArray(String[]::new));
  }

  /** Returns the checksum and the name of each file. Java could not decode all of the names. */
  private static String files(Path place) throws Exception {
    Process list =
        new ProcessBuilder(
                "sh",
                "-c",
                "LC_ALL=C; for f in .[!.]* ..?* *; do [ ! -f \"./$f\" ] || cksum \"./$f\"; done")
            .directory(place.toFile())
            .start();
    String files = new String(list.getInputStream().readAllBytes(), ISO_8859_1);
    assertEquals(0, list.waitFor());
    assertFalse(files.isEmpty(), "no command has written a file in " + place);
    return files;
  }

  private static void assertNothingStored() {
    long bytes =
        peer.mesh().memoryUsage().toCompletableFuture().join().stream()
            .mapToLong(it -> it.bytes())
            .sum();
    assertTrue(bytes < 16_384, bytes + " bytes are left in the shared memory");
  }
}
