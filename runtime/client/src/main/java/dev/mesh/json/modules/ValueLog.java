package dev.mesh.json.modules;

import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs each warning about values once, under the name of {@code MeshJson}. Thread-safe. */
public final class ValueLog {
  private static final System.Logger LOG = System.getLogger("dev.mesh.json.MeshJson");
  private static final int MAX_LOGGED = 1_000;
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private ValueLog() {}

  /** Logs a warning of a client, unless it is a repetition. */
  public static void log(String warning) {
    if (isNew(warning)) {
      LOG.log(Level.WARNING, warning);
    }
  }

  /** Keeps a warning from being logged twice. Forgets all after 1,000 different ones. */
  public static boolean isNew(String warning) {
    if (LOGGED.size() >= MAX_LOGGED) {
      LOGGED.clear();
    }
    return LOGGED.add(warning);
  }
}
