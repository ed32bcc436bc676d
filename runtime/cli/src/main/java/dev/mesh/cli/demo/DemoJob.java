package dev.mesh.cli.demo;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The demo's job: two tasks for every readable file below a folder, one that hashes the file and
 * one that counts its words. Also checks the results of the tasks. Immutable.
 */
final class DemoJob {
  private static final String DIGEST = "sha256";
  private static final String COUNT = "wordcount";
  static final List<String> KINDS = List.of(DIGEST, COUNT);

  private static final Set<String> SKIPPED_FOLDERS = Set.of("target", ".git");

  private final List<Path> files;

  private DemoJob(List<Path> files) {
    this.files = List.copyOf(files);
  }

  /**
   * Finds the files below a folder. Skips folders named {@code target} or {@code .git}, and does
   * not follow links.
   *
   * @throws CliException if {@code folder} is not a folder, or has no files
   */
  static DemoJob of(Path folder) {
    if (!Files.isDirectory(folder)) {
      throw CliException.wrongUsage("--dir '%s' is not a folder".formatted(folder));
    }
    List<Path> files = new ArrayList<>();
    try {
      Files.walkFileTree(folder.toAbsolutePath().normalize(), new Collector(files));
    } catch (IOException e) {
      throw CliException.wrongUsage(
          "cannot read --dir '%s': %s".formatted(folder, Failures.describe(e)));
    }
    if (files.isEmpty()) {
      throw CliException.wrongUsage("--dir '%s' contains no files".formatted(folder));
    }
    files.sort(null);
    return new DemoJob(files);
  }

  /** Returns a job that repeats its files, if it needs that to have so many tasks. */
  DemoJob withAtLeast(int tasks) {
    return new DemoJob(
        IntStream.range(0, Math.max(files.size(), (tasks + 1) / 2))
            .mapToObj(i -> files.get(i % files.size()))
            .toList());
  }

  int files() {
    return Set.copyOf(files).size();
  }

  /** Returns the number of tasks. */
  int size() {
    return 2 * files.size();
  }

  /** Returns the tasks. Each id contains the task's kind and the file's index. */
  Iterator<ObjectNode> tasks() {
    return tasksOf(0, files.size()).iterator();
  }

  Stream<ObjectNode> firstHalf() {
    return tasksOf(0, files.size() / 2);
  }

  Stream<ObjectNode> secondHalf() {
    return tasksOf(files.size() / 2, files.size());
  }

  private Stream<ObjectNode> tasksOf(int fromFile, int toFile) {
    return IntStream.range(fromFile, toFile)
        .boxed()
        .flatMap(i -> List.of(task(digestId(i), DIGEST, i), task(countId(i), COUNT, i)).stream());
  }

  private ObjectNode task(String id, String kind, int file) {
    ObjectNode task = Console.MAPPER.createObjectNode().put("id", id).put("kind", kind);
    task.putObject("payload").put("file", files.get(file).toString());
    return task;
  }

  private static String digestId(int file) {
    return "sha256-" + file;
  }

  private static String countId(int file) {
    return "wordcount-" + file;
  }

  /**
   * Computes the expected results on this thread, and compares the tasks' results with them.
   * Ignores tasks without a result.
   *
   * @param results the results by task id
   * @return a line for each wrong result
   */
  List<String> differences(Map<String, String> results) {
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      String digest = results.get(digestId(i));
      String count = results.get(countId(i));
      if (digest == null && count == null) {
        continue;
      }
      try {
        PlainCount plain = PlainCount.of(files.get(i));
        if (digest != null && !digest.equals(plain.sha256())) {
          differences.add("%s: sha256 %s, not %s".formatted(files.get(i), digest, plain.sha256()));
        }
        if (count != null && !isEqual(count, plain)) {
          differences.add("%s: wordcount %s, not %s".formatted(files.get(i), count, plain));
        }
      } catch (IOException e) {
        differences.add(
            "%s can no longer be read: %s".formatted(files.get(i), Failures.describe(e)));
      }
    }
    return differences;
  }

  private static boolean isEqual(String result, PlainCount plain) {
    try {
      JsonNode counted = Console.MAPPER.readTree(result);
      return counted.path("lines").asLong(-1) == plain.lines()
          && counted.path("words").asLong(-1) == plain.words()
          && counted.path("bytes").asLong(-1) == plain.bytes();
    } catch (JsonProcessingException e) {
      return false;
    }
  }

  /** Collects the readable files. */
  private static final class Collector extends SimpleFileVisitor<Path> {
    private final List<Path> files;

    Collector(List<Path> files) {
      this.files = files;
    }

    @Override
    public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
      Path name = folder.getFileName();
      return name != null && SKIPPED_FOLDERS.contains(name.toString())
          ? FileVisitResult.SKIP_SUBTREE
          : FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      if (attributes.isRegularFile() && Files.isReadable(file)) {
        files.add(file);
      }
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) {
      return FileVisitResult.CONTINUE;
    }
  }
}
