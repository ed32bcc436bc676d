package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.checks.Recording;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Repeats the dry replays of a kit in a JVM with fresh static fields, in which {@code Set.of} has
 * another order.
 */
final class NewProcess {
  private static final long PATIENCE_SECONDS = 120;

  record Question(List<Recording> recordings) {}

  record Verdict(int tasks, List<String> findings) {}

  private NewProcess() {}

  /** Returns the number of replayed tasks. */
  static int replay(Class<?> setUp, List<Recording> recordings) {
    Verdict verdict;
    try {
      verdict = ask(setUp, new Question(recordings));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!verdict.findings().isEmpty()) {
      throw new AssertionError(String.join("\n", verdict.findings()));
    } else if (verdict.tasks() == 0) {
      throw new IllegalArgumentException(
          "the kit has checked no task of a kind of %s; run a task of an exact kind first"
              .formatted(setUp.getName()));
    }
    return verdict.tasks();
  }

  private static Verdict ask(Class<?> setUp, Question question) throws IOException {
    Path file = Files.createTempFile("mesh-", ".json");
    try {
      write(file, question);
      ProcessBuilder builder =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              NewProcess.class.getName(),
              setUp.getName(),
              file.toString());
      builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
      Process process = builder.redirectErrorStream(true).start();
      CompletableFuture.delayedExecutor(PATIENCE_SECONDS, TimeUnit.SECONDS)
          .execute(process::destroyForcibly);
      String log = Bytes.wrap(process.getInputStream().readAllBytes()).asUtf8();
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalArgumentException(
            "a new process cannot use %s; name a class on the class path whose constructor has no parameters:\n%s"
                .formatted(setUp.getName(), log));
      }
      return read(file, Verdict.class);
    } finally {
      Files.delete(file);
    }
  }

  @SuppressWarnings("unchecked")
  public static void main(String[] args) throws IOException, ReflectiveOperationException {
    Constructor<?> setUp = Class.forName(args[0]).getDeclaredConstructor();
    setUp.setAccessible(true);
    WorkflowKit kit = WorkflowKit.create();
    ((Consumer<WorkflowKit>) setUp.newInstance()).accept(kit);
    Path file = Path.of(args[1]);
    List<Recording> known =
        read(file, Question.class).recordings().stream()
            .filter(it -> kit.worker.handles(it.task().kind()))
            .toList();
    List<String> findings =
        known.stream()
            .flatMap(it -> kit.worker.check(it).stream())
            .map(it -> "in a new process, " + it)
            .toList();
    write(file, new Verdict(known.size(), findings));
    System.exit(0); // the application may have started threads
  }

  private static void write(Path file, Record value) throws IOException {
    Files.write(file, JsonValues.write(Wire.write(value)).toArray());
  }

  private static <T extends Record> T read(Path file, Class<T> type) throws IOException {
    return Wire.read(JsonValues.read(Bytes.wrap(Files.readAllBytes(file)), JsonNode.class), type);
  }
}
