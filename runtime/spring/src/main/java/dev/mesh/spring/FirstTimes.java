package dev.mesh.spring;

import java.util.HashSet;
import java.util.Set;

/** Keeps a warning from being repeated. Starts again after 1,000 subjects. Thread-safe. */
final class FirstTimes {
  private static final int MAX_SUBJECTS = 1_000;

  private final Set<String> subjects = new HashSet<>();

  synchronized boolean isFirst(String subject) {
    if (subjects.size() == MAX_SUBJECTS) {
      subjects.clear();
    }
    return subjects.add(subject);
  }
}
