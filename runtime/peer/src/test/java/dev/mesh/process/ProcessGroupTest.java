package dev.mesh.process;

import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.process.Watchdog.Target;
import dev.mesh.protocols.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@EnabledOnOs(OS.LINUX)
class ProcessGroupTest {

  private static final Duration SHORT = Duration.ofMillis(20);

  /** Ignores TERM, and writes its own id, an orphan's and a child's to the file $0. */
  private static final String STUBBORN =
      "trap '' TERM; orphan=$(sleep 600 >/dev/null & echo $!); sleep 600 &"
          + " echo $$ $orphan $! > \"$0\"; wait";

  @TempDir private Path folder;

  enum Way {
    BACKGROUND,
    FOREGROUND,
    AT_TERMINAL;

    ProcessGroup start(String script, Path file) throws IOException {
      List<String> words = List.of("sh", "-c", script, file.toString());
      return this == BACKGROUND
          ? ProcessGroup.start(command(words.stream().map(Bytes::utf8).toList()), SHORT)
          : ProcessGroup.startMarked(new ProcessBuilder(words), SHORT, this == FOREGROUND);
    }
  }

  /** A JVM that starts a command in each way, loses its watchdog once, and waits to be killed. */
  static final class Owner {
    private Owner() {}

    public static void main(String[] args) throws Exception {
      ProcessGroup first = Way.BACKGROUND.start(STUBBORN, Path.of(args[0], "BACKGROUND"));
      ProcessHandle watchdog = Watchdog.INSTANCE.process();
      watchdog.destroyForcibly();
      watchdog.onExit().join();
      first.awaitExit(1);
      Way.FOREGROUND.start(STUBBORN, Path.of(args[0], "FOREGROUND"));
      Watchdog.INSTANCE.process().destroy();
      Way.AT_TERMINAL.start(STUBBORN, Path.of(args[0], "AT_TERMINAL"));
      System.in.read();
    }
  }

  private static Command command(List<Bytes> words) {
    return new Command(words, Optional.empty(), List.of("PATH"), Map.of(), false);
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(Duration.ofMillis(10)).atMost(SOON).until(condition);
  }

  private static List<String> awaitIds(Path file) throws IOException {
    await(() -> Files.exists(file) && Files.readString(file).endsWith("\n"));
    return List.of(Files.readString(file).strip().split(" "));
  }

  /** A zombie does not run, but Java calls it alive. */
  private static boolean runs(String pid) {
    try {
      return !Files.readString(Path.of("/proc", pid, "stat")).contains(") Z ");
    } catch (IOException e) {
      return false;
    }
  }

  private static void awaitEnd(List<String> pids) {
    await(() -> pids.stream().noneMatch(ProcessGroupTest::runs));
  }

  @ParameterizedTest
  @EnumSource
  void killsProcessesThatIgnoreTermAlsoWhenInterrupted(Way way) throws Exception {
    ProcessGroup group = way.start(STUBBORN, folder.resolve("ids"));
    List<String> pids = awaitIds(folder.resolve("ids"));
    assertTrue(pids.stream().allMatch(ProcessGroupTest::runs));
    Thread.currentThread().interrupt();
    group.stop(SHORT);
    assertTrue(Thread.interrupted());
    awaitEnd(pids);
  }

  @ParameterizedTest
  @EnumSource
  void sendsTermFirst(Way way) throws Exception {
    Path file = folder.resolve("ids");
    String script = "trap 'rm \"$0\"; exit 7' TERM; echo $$ > \"$0\"; while :; do :; done";
    ProcessGroup group = way.start(script, file);
    awaitIds(file);
    group.stop(SOON);
    assertEquals(7, group.exitCode());
    assertFalse(Files.exists(file));
  }

  @ParameterizedTest
  @EnumSource
  void endsBackgroundProcessesButNoDaemon(Way way) throws Exception {
    assumeTrue(Programs.find("setsid", Programs.path()).isPresent());
    String script =
        "sleep 600 & echo $! > \"$0\"; setsid sh -c 'echo $$ > \"$0.d\"; exec sleep 600' \"$0\" &";
    ProcessGroup group = way.start(script, folder.resolve("ids"));
    String daemon = awaitIds(folder.resolve("ids.d")).get(0);
    try {
      assertTrue(group.awaitExit(SOON.toMillis()));
      group.finish(SHORT);
      awaitEnd(awaitIds(folder.resolve("ids")));
      assertTrue(runs(daemon));
    } finally {
      ProcessHandle.of(Long.parseLong(daemon)).ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void commandsEndWhenTheirJvmIsKilled() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process owner =
        new ProcessBuilder(java, "-cp", classPath, Owner.class.getName(), folder.toString())
            .start();
    List<String> pids = new ArrayList<>();
    try {
      for (Way way : Way.values()) {
        pids.addAll(awaitIds(folder.resolve(way.name())));
      }
      assertTrue(pids.stream().allMatch(ProcessGroupTest::runs));
      owner.children().forEach(it -> pids.add(Long.toString(it.pid())));
    } finally {
      owner.toHandle().destroyForcibly();
    }
    awaitEnd(pids);
  }

  /** Uses the signal 0, which does nothing even if the guard fails. */
  @Test
  void refusesIdsThatWouldReachOtherProcesses() throws Exception {
    long own = ProcessHandle.current().pid();
    for (long pid : new long[] {-1, 0, 1, own}) {
      assertThrows(
          IllegalArgumentException.class, () -> new Target(OptionalLong.of(pid), SHORT, ""));
    }
    assertThrows(IllegalArgumentException.class, () -> new Target(OptionalLong.empty(), SHORT, ""));
    long watchdog = Watchdog.INSTANCE.process().pid();
    for (Object pid : List.of("", 0, "00", 1, "01", "+1", -1, own, watchdog)) {
      assertFalse(Watchdog.INSTANCE.request("0 " + pid + ":0:", true), "the id " + pid);
    }
  }

  @Test
  void passesAnyBytesAsWords() throws Exception {
    List<Bytes> words = new ArrayList<>(List.of(Bytes.utf8("printf"), Bytes.utf8("%s\\0")));
    Stream.of("", "'", "\\", "$(echo x)", "`echo x`", "*", "~", "a\n\n", "'\n}\n", "-n")
        .forEach(it -> words.add(Bytes.utf8(it)));
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      ByteArrayOutputStream word = new ByteArrayOutputStream();
      random.ints(random.nextInt(40), 1, 256).forEach(word::write);
      words.add(Bytes.wrap(word.toByteArray()));
    }
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    for (Bytes word : words.subList(2, words.size())) {
      expected.write(word.toArray());
      expected.write(0);
    }
    ProcessGroup group = ProcessGroup.start(command(words), SHORT);
    assertArrayEquals(expected.toByteArray(), group.stdout().readAllBytes());
    group.finish(SHORT);
  }

  @Test
  void aScriptThatIsCutShortRunsNothing() throws Exception {
    Path file = folder.resolve("made");
    StartScript script =
        new StartScript(command(List.of(Bytes.utf8("touch"), Bytes.utf8(file.toString()))));
    Process shell = script.shell().start();
    try (OutputStream input = shell.getOutputStream()) {
      input.write(script.text().getBytes(ISO_8859_1), 0, script.text().length() - 2);
    }
    shell.waitFor();
    assertFalse(Files.exists(file));
  }

  @Test
  void pinsRelativeProgramsAndPathEntriesToTheOwnFolder() throws Exception {
    for (String tool : List.of("own/tool", "own/bin/tool", "other/tool", "other/bin/tool")) {
      Files.createDirectories(folder.resolve(tool).getParent());
      Path file = folder.resolve(tool);
      // A file that this JVM writes may still be open in a process that another test starts.
      String write = "printf '#!/bin/sh\\necho %s' \"$1\" > \"$0\"; chmod +x \"$0\"";
      new ProcessBuilder("sh", "-c", write, file.toString(), tool).start().waitFor();
    }
    assertEquals("own/tool", runInOther("./tool", "/bin", true));
    assertEquals("own/bin/tool", runInOther("tool", "/bin:bin", true));
    for (String path : List.of(".", "", ":/bin", "/bin:", "/bin::/usr/bin")) {
      assertEquals("own/tool", runInOther("tool", path, true), path);
    }
    assertEquals("other/tool", runInOther("./tool", "/bin", false));
    assertEquals("other/bin/tool", runInOther("tool", "/bin:bin", false));
  }

  private String runInOther(String program, String path, boolean isPinned) throws IOException {
    Optional<Bytes> other = Optional.of(Bytes.utf8(folder.resolve("other").toString()));
    StartScript script =
        new StartScript(
            new Command(List.of(Bytes.utf8(program)), other, List.of(), Map.of(), isPinned));
    ProcessBuilder builder = script.shell().directory(folder.resolve("own").toFile());
    builder.environment().put("PATH", path);
    Process shell = builder.start();
    script.run(shell);
    return new String(shell.getInputStream().readAllBytes(), UTF_8).strip();
  }

  @Test
  void restoresWordsThatTheLocaleCannotEncode() throws Exception {
    List<String> words = List.of("printf", "[%s]", "caf\u00e97\n", "\\c", "", "* $x");
    Process process = new ProcessBuilder(ForegroundWords.throughShell(words)).start();
    assertEquals(
        "[caf\u00e97\n][\\c][][* $x]", new String(process.getInputStream().readAllBytes(), UTF_8));
  }

  @Test
  void perlStandsInForSetsid() throws Exception {
    Optional<String> perl = Programs.find("perl", Programs.path());
    assumeTrue(perl.isPresent());
    List<String> words = new ArrayList<>(Programs.newSessionByPerl(perl.get()));
    words.addAll(List.of("cat", "/proc/self/stat"));
    Process process = new ProcessBuilder(words).start();
    String stat = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertTrue(stat.contains(" %d %d ".formatted(process.pid(), process.pid())), stat);
  }
}
