package dev.mesh.multijvm.chaos.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A file to which all peers append each run of a step. A line has the task, and then the tokens of
 * the runs whose results the handler has seen, followed by the token of this run. A task without
 * steps counts as one step.
 */
record Effects(Path file) {
  static String join(List<Long> tokens) {
    return tokens.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private static List<Long> split(String tokens) {
    return Stream.of(tokens.split(",", -1)).map(Long::valueOf).toList();
  }

  void add(String task, long token, List<Long> seen) throws IOException {
    List<Long> tokens = new ArrayList<>(seen);
    tokens.add(token);
    try (OutputStream out = new FileOutputStream(file.toFile(), true)) {
      out.write((task + " " + join(tokens) + "\n").getBytes(UTF_8));
    }
  }

  /** Returns the runs of each task. */
  Map<String, List<String>> read() throws IOException {
    String text = Files.exists(file) ? Files.readString(file) : "";
    return text.substring(0, text.lastIndexOf('\n') + 1)
        .lines()
        .map(line -> line.split(" ", -1))
        .collect(
            Collectors.groupingBy(
                it -> it[0], Collectors.mapping(it -> it[1], Collectors.toList())));
  }

  /**
   * Returns the promise that the runs of a completed task break, if any. A run with an older token
   * than the stored one is allowed at any time, because its worker may have been frozen.
   */
  static Optional<String> brokenPromise(String result, List<String> runs) {
    List<Long> stored = split(result);
    if (Set.copyOf(runs).size() < runs.size()) {
      return Optional.of("a step ran twice with one token");
    }
    for (String line : runs) {
      List<Long> run = split(line);
      int step = run.size() - 1;
      if (step >= stored.size() || !run.subList(0, step).equals(stored.subList(0, step))) {
        return Optional.of("a handler has acted on a result that was lost");
      }
      if (run.get(step) > stored.get(step)) {
        return Optional.of("a finished step ran again");
      }
    }
    return IntStream.rangeClosed(1, stored.size())
            .allMatch(steps -> runs.contains(join(stored.subList(0, steps))))
        ? Optional.empty()
        : Optional.of("no run has made the result");
  }
}
