package dev.mesh.multijvm.chaos.soak;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The timeline, the counts and the violations of a run. Each is logged at once. Thread-safe. */
final class Findings {
  private static final Logger LOG = LoggerFactory.getLogger("soak");
  private static final int MAX_LOGGED_VIOLATIONS = 200;

  private final Set<String> violations = new LinkedHashSet<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private volatile String fault = "the start";

  /** Work that may fail. */
  interface Work {
    void run() throws Exception;
  }

  void note(String text) {
    LOG.info(text);
  }

  /** Names the fault that later violations are listed with. */
  void beginFault(String name) {
    fault = name;
  }

  synchronized void count(String what, long more) {
    counts.merge(what, more, Long::sum);
  }

  synchronized Map<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  /** Records a violation, unless the same text is known. */
  synchronized void violation(String text) {
    if (violations.add(text) && violations.size() <= MAX_LOGGED_VIOLATIONS) {
      LOG.error("VIOLATION at or after {}: {}", fault, text);
    }
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  /** Does some work, and returns whether it has succeeded. A failure is a violation. */
  boolean attempt(String what, Work work) {
    try {
      work.run();
      return true;
    } catch (Exception | AssertionError e) {
      violation("%s (%s): %s".formatted(what, fault, e));
      LOG.info("{} has thrown", what, e);
      return false;
    }
  }
}
