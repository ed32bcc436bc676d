package dev.mesh.protocols.locks;

import dev.mesh.protocols.locks.LockTable.SessionState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the sessions that were not renewed in time. Every peer with a replica of the {@link
 * LockTable} tracks the renewals, but only the group's leader ends sessions. A new leader may have
 * seen a renewal later than the old leader did, but never before the session's owner sent the
 * renewal, so no session ends too soon. Thread-safe. Times are milliseconds of a monotonic clock.
 */
public final class SessionExpiry {
  /** The usual time between two calls of {@link #overdue}. */
  public static final long INTERVAL_MILLIS = 250;

  private record Seen(long timeoutMillis, long renewals, long at) {
    Seen later(long millis) {
      return new Seen(timeoutMillis, renewals, at + millis);
    }
  }

  private final Map<String, Seen> sessions = new LinkedHashMap<>();

  /** The time of the last call of {@link #overdue}; empty before the first. */
  private Optional<Long> checkedAt = Optional.empty();

  /** Notes a command that this replica has applied to its table. */
  public synchronized void applied(LockCommand command, LockTable table, long now) {
    Optional<SessionState> session = table.session(command.session());
    if (session.isEmpty()) {
      sessions.remove(command.session());
    } else if (command instanceof LockCommand.Open || command instanceof LockCommand.Renew) {
      seen(session.get(), now);
    }
  }

  /**
   * Restarts the time-outs of all sessions, using a table that this replica has read from a
   * snapshot.
   */
  public synchronized void replaced(LockTable table, long now) {
    sessions.clear();
    table.sessions().forEach(session -> seen(session, now));
  }

  private void seen(SessionState session, long now) {
    sessions.put(session.id(), new Seen(session.timeoutMillis(), session.renewals(), now));
  }

  /**
   * Returns the commands that end the overdue sessions. A late call means that this process has
   * paused or has just begun to lead, and may not have seen the latest renewals. Each session is
   * then extended by the missed time, up to its full time-out.
   */
  public synchronized List<LockCommand> overdue(long now) {
    long lateMillis = checkedAt.map(last -> now - last - INTERVAL_MILLIS).orElse(Long.MAX_VALUE);
    checkedAt = Optional.of(now);
    if (lateMillis > INTERVAL_MILLIS) {
      sessions.replaceAll((id, it) -> it.later(Math.min(lateMillis, now - it.at())));
    }
    List<LockCommand> overdue = new ArrayList<>();
    sessions.forEach((id, it) -> {
      if (now - it.at() >= it.timeoutMillis()) {
        overdue.add(new LockCommand.Expire(id, it.renewals()));
      }
    });
    return overdue;
  }
}
