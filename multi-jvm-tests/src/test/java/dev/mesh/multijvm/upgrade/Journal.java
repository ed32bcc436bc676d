package dev.mesh.multijvm.upgrade;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A file to which all peers append the steps that they run, and the client the steps that a task
 * shows. A step is finished once its task shows it, or once the task's next step runs, because a
 * worker stores each step before it begins the next. Thread-safe.
 */
record Journal(Path file) {
  private static final String RAN = "ran";
  private static final String SHOWN = "shown";

  void noteRun(String task, String step) {
    append(RAN, task, step);
  }

  void noteShown(String task, String step) {
    append(SHOWN, task, step);
  }

  boolean hasRun(String task, String step) throws IOException {
    return Files.exists(file) && Files.readAllLines(file).contains(line(RAN, task, step));
  }

  /** Returns the steps that have run although they were finished. */
  List<String> repeatedSteps() throws IOException {
    Set<String> finished = new HashSet<>();
    Map<String, String> latestByTask = new HashMap<>();
    List<String> repeated = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      String[] words = line.split(" ", -1);
      String task = words[1].replace(":cleanup", ""); // a clean-up has the history of its task
      String step = task + " " + words[2];
      if (words[0].equals(SHOWN)) {
        finished.add(step);
      } else if (finished.contains(step)) {
        repeated.add(step);
      } else {
        String before = latestByTask.put(task, step);
        if (before != null && !before.equals(step)) {
          finished.add(before);
        }
      }
    }
    return repeated;
  }

  private void append(String event, String task, String step) {
    try {
      Files.writeString(file, line(event, task, step) + "\n", CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String line(String event, String task, String step) {
    return String.join(" ", event, task, step);
  }
}
