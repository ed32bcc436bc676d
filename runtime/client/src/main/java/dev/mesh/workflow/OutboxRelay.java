package dev.mesh.workflow;

import dev.mesh.workflow.OutboxTable.Row;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The thread that submits the rows of an outbox. This class decides when to look for rows, {@link
 * OutboxTable} which rows are next, and {@link OutboxBatch} what becomes of each.
 *
 * <p>Relays need no election: each submits a key's rows one after the other, and ids make a second
 * submission harmless.
 */
final class OutboxRelay {

  private static final System.Logger LOG = System.getLogger(TaskOutbox.class.getName());

  /** After a wake-up, the pause between two looks doubles, because the commit is yet to come. */
  private static final long FIRST_PAUSE_MILLIS = 5;

  private static final long LONGEST_PAUSE_MILLIS = 1_000;
  private static final Duration WARN_EVERY = Duration.ofMinutes(1);

  /** How long a stop waits for the mesh's answers, so that accepted rows are still deleted. */
  private static final long GRACE_MILLIS = 2_000;

  /** How long a stop waits in all, if the database does not answer either. */
  private static final long STOP_MILLIS = 10_000;

  /** Submitted rows that a lock kept from being deleted are left out for this long. */
  private static final Duration LEAVE_LOCKED_ROWS = Duration.ofSeconds(10);

  private static final int MAX_LOCKED_ROWS = 1_000;
  private static final long FIRST_LOOK_MILLIS = 2_000;

  private final OutboxTable table;
  private final Door door;
  private final OutboxCalls lateCalls = new OutboxCalls();
  private final Semaphore wakeUps = new Semaphore(0);
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread = new Thread(this::run, "mesh-outbox");

  private final CountDownLatch hasLooked = new CountDownLatch(1);

  /** The time at which each locked row is read again, oldest first. */
  private final Map<Long, Instant> lockedRows = new LinkedHashMap<>();

  private volatile Optional<String> place = Optional.empty();
  private volatile boolean hasTable;
  private volatile boolean isGraceOver;
  private Instant warnOfFailureAt = Instant.MIN;
  private Instant warnOfOldRowsAt = Instant.MIN;

  private enum Look {
    MORE_ROWS,
    DONE,
    FAILED
  }

  private OutboxRelay(OutboxTable table, Door door) {
    this.table = table;
    this.door = door;
  }

  /** Starts a relay. Unless its table is known to exist, the relay waits for it in silence. */
  static OutboxRelay start(OutboxTable table, Door door, boolean hasTable) {
    OutboxRelay relay = new OutboxRelay(table, door);
    relay.hasTable = hasTable;
    relay.thread.setDaemon(true);
    relay.thread.start();
    return relay;
  }

  /** Returns where this thread finds its table; empty if it has not found one yet. */
  Optional<String> place() {
    try {
      return hasLooked.await(FIRST_LOOK_MILLIS, TimeUnit.MILLISECONDS) ? place : giveUpWaiting();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return place;
    }
  }

  private Optional<String> giveUpWaiting() {
    hasLooked.countDown(); // only the first caller waits for a database that does not answer
    return place;
  }

  void wake() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Ends the thread without an interrupt, because some drivers then close their database. */
  void stop() {
    stopped.countDown();
    hasLooked.countDown();
    wake();
    try {
      thread.join(GRACE_MILLIS);
      isGraceOver = true;
      thread.join(STOP_MILLIS - GRACE_MILLIS);
    } catch (InterruptedException e) {
      isGraceOver = true;
      Thread.currentThread().interrupt();
    }
  }

  private boolean isStopped() {
    return stopped.getCount() == 0;
  }

  private void run() {
    long restMillis = 0; // no wake-up shortens this
    long pauseMillis = FIRST_PAUSE_MILLIS;
    try {
      while (!stopped.await(restMillis, TimeUnit.MILLISECONDS)) {
        Look look = look();
        restMillis =
            switch (look) {
              case MORE_ROWS -> 0;
              case DONE -> FIRST_PAUSE_MILLIS;
              case FAILED -> doubled(restMillis + FIRST_PAUSE_MILLIS);
            };
        if (look == Look.DONE) {
          boolean isWoken = wakeUps.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS);
          pauseMillis = isWoken ? FIRST_PAUSE_MILLIS : doubled(pauseMillis);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the outbox's thread was interrupted, and submits no more tasks");
    }
  }

  private static long doubled(long pauseMillis) {
    return Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
  }

  /** Submits one batch. */
  private Look look() throws InterruptedException {
    try {
      if (place.isEmpty()) {
        findTable();
      }
      if (!hasTable) {
        return Look.FAILED;
      }
      warnOfOldRows();
      Instant readAt = Instant.now();
      lockedRows.values().removeIf(readAt::isAfter);
      List<Row> rows = table.next(readAt.toEpochMilli(), lockedRows.keySet());
      OutboxBatch batch = new OutboxBatch(table, door, lateCalls, rows, readAt);
      try {
        while (batch.hasNextWave() && !isStopped()) {
          batch.submitWave(() -> isGraceOver);
        }
      } finally {
        delete(batch.finished());
        batch.storeRefusals();
      }
      batch.refusals().stream().findFirst().ifPresent(it -> warnOfFailure(it.error()));
      return OutboxTable.isFull(rows) ? Look.MORE_ROWS : Look.DONE;
    } catch (SQLException | RuntimeException e) {
      warnOfFailure(e.toString());
      return Look.FAILED;
    }
  }

  private void findTable() throws SQLException {
    try {
      Optional<String> found = table.place();
      if (found.isPresent() && (hasTable || table.exists())) {
        hasTable = true;
        place = found;
      }
    } finally {
      hasLooked.countDown();
    }
  }

  private void delete(List<Long> rows) throws SQLException {
    if (!table.delete(rows)) {
      Instant until = Instant.now().plus(LEAVE_LOCKED_ROWS);
      rows.forEach(it -> lockedRows.put(it, until));
      while (lockedRows.size() > MAX_LOCKED_ROWS) {
        lockedRows.remove(lockedRows.keySet().iterator().next());
      }
    }
  }

  private void warnOfFailure(String why) {
    Instant now = Instant.now();
    if (!now.isBefore(warnOfFailureAt) && !isStopped() && hasTable) {
      warnOfFailureAt = now.plus(WARN_EVERY);
      LOG.log(Level.WARNING, "rows stay in mesh_outbox: {0}", why);
    }
  }

  private void warnOfOldRows() throws SQLException {
    Instant now = Instant.now();
    if (!now.isBefore(warnOfOldRowsAt)) {
      warnOfOldRowsAt = now.plus(WARN_EVERY);
      TaskOutbox.Backlog backlog = table.backlog();
      if (backlog.oldest().filter(it -> it.plus(WARN_EVERY).isBefore(now)).isPresent()) {
        LOG.log(
            Level.WARNING,
            "{0} tasks wait in mesh_outbox, the oldest since {1}; the mesh has refused {2} of them, see the column error",
            backlog.waiting(),
            backlog.oldest().get(),
            backlog.refused());
      }
    }
  }
}
