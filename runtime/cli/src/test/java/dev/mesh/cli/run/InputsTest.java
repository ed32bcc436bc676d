package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.run.Inputs.Input;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.SequenceInputStream;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class InputsTest {
  private static final String TASK = "{\"kind\":\"echo\",\"payload\":\"café\"}";

  @Command
  private static final class Options {
    @Mixin private InputOptions inputs;
  }

  @TempDir Path folder;

  private final StringWriter warnings = new StringWriter();

  @Test
  void readsTextAsEditorsSaveIt() throws IOException {
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      for (String end : List.of("\n", "\r\n", "\r")) {
        String list = file(("\uFEFFa b" + end + end + "café" + end + "\u001a").getBytes(charset));
        assertEquals(List.of("echo 'a b'", "echo 'café'"), lines("-a", list, "--", "echo"));
        String tasks = file(("\uFEFF" + TASK + end + "\uFEFF" + TASK).getBytes(charset));
        assertEquals(List.of(TASK, TASK), lines(tasks));
      }
    }
    assertEquals("", warnings.toString());
  }

  @Test
  void readsATaskFromACellOfASpreadsheet() throws IOException {
    assertEquals(List.of(TASK), lines(file('"' + TASK.replace("\"", "\"\"") + '"')));
  }

  @Test
  void namesTheCauseOfALineThatIsNoTask() {
    assertRefused(":1: this line is not UTF-8", () -> lines(file(TASK.getBytes(ISO_8859_1))));
    assertRefused("UTF-16", () -> lines(file(TASK.getBytes(UTF_16LE))));
    assertRefused("jq -c '.[]'", () -> lines(file("[" + TASK + "]")));
    assertRefused("one whole task", () -> lines(file(TASK + "\r\n\r\n{\r\n")));
    assertRefused(":3: ", () -> lines(file(TASK + "\r\n\r\n{\r\n")));
  }

  @Test
  void refusesAListThatIsNoText() {
    assertRefused("give -0", () -> lines("-a", file("a\0b\0"), "--", "echo"));
    assertRefused("is longer than", () -> lines("-a", file("a".repeat(3 << 20)), "--", "echo"));
  }

  @Test
  void passesADoubtfulLineOnAndNamesTheCauseOnce() throws IOException {
    String list = file("\"a,b\"\n\"c\"\ncafé\n".getBytes(ISO_8859_1));
    assertEquals(
        List.of("x '\"a,b\"'", "x '\"c\"'", "x $'caf\\351'"), lines("-a", list, "--", "x"));
    List<String> said = warnings.toString().lines().toList();
    assertEquals(2, said.size(), said::toString);
    assertTrue(said.get(0).contains(":1: ") && said.get(0).contains("spreadsheet"), said::toString);
    assertTrue(said.get(1).contains(":3: ") && said.get(1).contains("not UTF-8"), said::toString);
  }

  @Test
  void saysThatARowOfATableIsOneInput() throws IOException {
    assertEquals(List.of("x a,b"), lines("-a", file("a,b"), "--", "x"));
    assertEquals("", warnings.toString());
    Path table = Files.writeString(folder.resolve("list.csv"), "a,b");
    assertEquals(List.of("x a,b"), lines("-a", table.toString(), "--", "x"));
    assertTrue(warnings.toString().contains("several cells"), warnings::toString);
  }

  @Test
  void doesNotDoubtTheNameOfAFile() throws IOException {
    Path odd = Files.createFile(folder.resolve("odd "));
    assertEquals(1, lines("-a", file(odd.toString()), "--", "x").size());
    assertEquals("", warnings.toString());
  }

  @Test
  void makesATaskBeforeTheNextLineArrives() {
    InputStream silent =
        new InputStream() {
          @Override
          public int read() {
            throw new AssertionError("this read would wait");
          }

          @Override
          public int read(byte[] bytes, int offset, int length) {
            return read();
          }
        };
    for (byte[] line : List.of("a\r".getBytes(UTF_8), "\uFEFFa\n".getBytes(UTF_16LE))) {
      InputStream pipe = new SequenceInputStream(new ByteArrayInputStream(line), silent);
      Stream<String> lines = Lines.ofText(pipe, "pipe").map(Lines.Line::text);
      Commands commands =
          new Commands(Template.of(List.of("x")), Optional.empty(), false, 1, false);
      assertEquals("x a", commands.forEach(lines).iterator().next().commandLine());
    }
  }

  @Test
  void groupsInputsAndKeepsTheirNumbersWhenSomeAreSkipped() throws IOException {
    try (Inputs inputs = open("-a", file("a\nb\nc\nd\ne"), "-n2", "--", "x", "{#}", "{}")) {
      inputs.skip(number -> number == 2);
      assertEquals(OptionalInt.of(2), inputs.count());
      assertEquals(List.of("x 1 a b", "x 3 e"), all(inputs).map(Input::commandLine).toList());
    }
    assertEquals(List.of("x", "x"), lines("-a", file("a\nb"), "-n0", "--", "x"));
  }

  @Test
  void startsAnotherCommandBeforeThePayloadGetsTooLarge() throws IOException {
    String list = file(("a".repeat(1000) + "\n").repeat(300));
    assertEquals(3, lines("-a", list, "-n", "1000", "--", "x").size());
  }

  @Test
  void sendsTheCurrentFolderUnlessTheFileTravels() throws IOException {
    String list = file("/in/a.txt");
    String here = Path.of("").toAbsolutePath().toString();
    assertEquals(here, payload("-a", list, "--", "x").path("cwd").asText());
    assertEquals(here + "/b", payload("-a", list, "--wd", "b", "--", "x").path("cwd").asText());
    assertEquals(
        List.of("(cd /in && x a.txt)"), lines("-a", list, "--wd", "{//}", "--", "x", "{/}"));
    assertFalse(payload("--each", list, "--send", "--", "x").has("cwd"));
  }

  @Test
  void leavesTheFolderToThePeerOnRequest() throws IOException {
    assertEquals(
        "{\"command\":[\"x\",\"a\"]}",
        payload("-a", file("a"), "--no-workdir", "--", "x").toString());
    assertRefused("exclude each other", () -> lines("--no-workdir", "--wd", "b", "--", "x"));
  }

  @Test
  void replacesOnlyPlainBracesOnRequest() throws IOException {
    String list = file("a.txt");
    assertEquals(List.of("jq '{.}' a.txt"), lines("-a", list, "--plain-braces", "--", "jq", "{.}"));
    assertEquals(
        List.of("x a.txt '{#}'"), lines("-a", list, "--plain-braces", "--", "x", "{}", "{#}"));
    assertEquals(
        "[\"x\",\"{/}\",\"{}\"]",
        payload("--each", list, "--send", "--plain-braces", "--", "x", "{/}")
            .path("command")
            .toString());
    assertRefused("exclude each other", () -> lines("--plain-braces", "-I", "@", "--", "x"));
  }

  @Test
  void printsLinesFromWhichAShellReadsTheSameBytes() throws Exception {
    byte[] items = "ÿþa\0\0 it's\r\n\0$HOME `x` \\ !a *\0\t\u001b[0m\u00e9\0".getBytes(ISO_8859_1);
    List<String> lines = lines("-0", "-a", file(items), "--", "printf", "%s\\0");
    Process shell = new ProcessBuilder("bash", file(String.join("\n", lines))).start();
    assertArrayEquals(items, shell.getInputStream().readAllBytes());
    assertEquals(List.of("'time' a"), lines("-a", file("a"), "--", "time"));
  }

  @Test
  void saysThatInputsAfterColonsAreWords() throws IOException {
    assertEquals(List.of("echo ::: a b"), lines("-a", file("b"), "--", "echo", ":::", "a"));
    assertTrue(warnings.toString().contains("':::' is a word"), warnings::toString);
  }

  @Test
  void refusesOptionsThatWouldHaveNoEffect() {
    assertRefused("takes none of", () -> lines("--workdir", "a", file(TASK)));
    assertRefused("leave out -a and -0", () -> lines("--each", "*", "-0", "--", "x"));
    assertRefused("leave out -n", () -> lines("--each", "*", "--send", "-n2", "--", "x"));
  }

  private String file(String text) throws IOException {
    return file(text.getBytes(UTF_8));
  }

  private String file(byte[] content) throws IOException {
    return Files.write(Files.createTempFile(folder, "input", ""), content).toString();
  }

  private Inputs open(String... arguments) {
    Options options = new Options();
    new CommandLine(options).setErr(new PrintWriter(warnings)).parseArgs(arguments);
    return options.inputs.open();
  }

  private static Stream<Input> all(Inputs inputs) {
    List<Input> all = new ArrayList<>();
    inputs.tasks(all::add).forEachRemaining(task -> {});
    return all.stream();
  }

  private List<String> lines(String... arguments) {
    try (Inputs inputs = open(arguments)) {
      return all(inputs).map(Input::commandLine).toList();
    }
  }

  private JsonNode payload(String... arguments) {
    try (Inputs inputs = open(arguments)) {
      return inputs.tasks(input -> {}).next().path("payload");
    }
  }

  private static void assertRefused(String reason, Executable call) {
    String message = assertThrows(RuntimeException.class, call).getMessage();
    assertTrue(message.contains(reason), message);
  }
}
