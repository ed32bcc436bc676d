package dev.mesh.task.calls;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the sessions of the latest claimed tasks, so that a stored step can renew its session
 * without a question to the ledger. Thread-safe. Times are milliseconds of a monotonic clock.
 */
final class RunSessions {
  /** Steps that follow each other faster than this share one renewal. */
  private static final long PAUSE_MILLIS = 100;

  private static final int MAX_REMEMBERED = 4_096;

  private record Held(long token, String session, long renewedAt) {}

  private final Map<String, Held> runs = new LinkedHashMap<>();

  /** Records a run whose session is renewed now. */
  synchronized void add(String id, long token, String session, long now) {
    runs.remove(id);
    runs.put(id, new Held(token, session, now));
    if (runs.size() > MAX_REMEMBERED) {
      runs.remove(runs.keySet().iterator().next());
    }
  }

  synchronized boolean knows(String id, long token) {
    return runs.containsKey(id) && runs.get(id).token() == token;
  }

  synchronized Optional<String> sessionOf(String id, long token) {
    return knows(id, token) ? Optional.of(runs.get(id).session()) : Optional.empty();
  }

  /** Returns the session of a run if the caller should renew it now. */
  synchronized Optional<String> takeDue(String id, long token, long now) {
    if (!knows(id, token) || now - runs.get(id).renewedAt() < PAUSE_MILLIS) {
      return Optional.empty();
    }
    String session = runs.get(id).session();
    add(id, token, session, now);
    return Optional.of(session);
  }
}
