package dev.mesh.workflow;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.WireException;
import dev.mesh.workflow.OutboxTable.Refusal;
import dev.mesh.workflow.OutboxTable.Row;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The thread that submits the rows of an outbox, and deletes each when the mesh has its task.
 * Relays need no election: each submits a key's rows one after the other, and ids make a second
 * submission harmless.
 */
final class OutboxRelay {

  private static final System.Logger LOG = System.getLogger(TaskOutbox.class.getName());

  private static final int BATCH = 100;

  /** After a wake-up, the pause between two looks doubles, because the commit is yet to come. */
  private static final long FIRST_PAUSE_MILLIS = 5;

  private static final long LONGEST_PAUSE_MILLIS = 1_000;

  /** How long a row waits when its kind, its tenant or its key has no room. */
  private static final long NO_ROOM_MILLIS = 5_000;

  /** Older rows may be done and forgotten, for example after this process was frozen. */
  private static final Duration ROWS_ARE_FRESH = Duration.ofSeconds(30);

  private static final Duration WARN_EVERY = Duration.ofMinutes(1);
  private static final long STOP_MILLIS = 10_000;

  private final OutboxTable table;
  private final Door door;
  private final Semaphore wakeUps = new Semaphore(0);
  private final Thread thread = new Thread(this::run, "mesh-outbox");
  private volatile boolean isStopped;

  private String lastProblem = "";
  private Instant warnAt = Instant.now();

  private OutboxRelay(OutboxTable table, Door door) {
    this.table = table;
    this.door = door;
  }

  static OutboxRelay start(OutboxTable table, Door door) {
    OutboxRelay relay = new OutboxRelay(table, door);
    relay.thread.setDaemon(true);
    relay.thread.start();
    return relay;
  }

  void wake() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Does not interrupt the thread, because some drivers then close their database. */
  void stop() {
    isStopped = true;
    wake();
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    long pause = FIRST_PAUSE_MILLIS;
    try {
      while (!isStopped) {
        if (!relay()) {
          Thread.sleep(lastProblem.isEmpty() ? FIRST_PAUSE_MILLIS : LONGEST_PAUSE_MILLIS);
          pause =
              wakeUps.tryAcquire(pause, TimeUnit.MILLISECONDS)
                  ? FIRST_PAUSE_MILLIS
                  : Math.min(2 * pause, LONGEST_PAUSE_MILLIS);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the outbox's thread was interrupted, and submits no more tasks");
    }
  }

  /** Submits one batch, and returns whether more rows may be ready. */
  private boolean relay() {
    try {
      warnOfOldRows();
      Instant readAt = Instant.now();
      List<Row> rows = table.next(readAt.toEpochMilli(), BATCH);
      submit(rows, readAt.plus(ROWS_ARE_FRESH));
      lastProblem = "";
      return rows.size() == BATCH;
    } catch (SQLException | RuntimeException e) {
      if (!e.toString().equals(lastProblem) && !isStopped) {
        LOG.log(Level.WARNING, "the outbox keeps its rows, and tries again: {0}", e.toString());
      }
      lastProblem = e.toString();
      return false;
    }
  }

  /**
   * Submits rows in waves, each with at most one row of a key. A row that fails holds its key back.
   */
  private void submit(List<Row> rows, Instant until) throws SQLException {
    List<Long> accepted = new ArrayList<>();
    List<Refusal> refusals = new ArrayList<>();
    List<Row> left = new ArrayList<>(rows);
    try {
      while (!left.isEmpty() && !isStopped && Instant.now().isBefore(until)) {
        Set<String> keys = new HashSet<>();
        Map<Row, CompletionStage<?>> wave = new LinkedHashMap<>();
        left.stream()
            .filter(row -> row.key().map(keys::add).orElse(true))
            .forEach(row -> wave.put(row, send(row)));
        left.removeAll(wave.keySet());
        wave.forEach(
            (row, answer) ->
                refusalOf(row, answer)
                    .ifPresentOrElse(
                        refusal -> {
                          refusals.add(refusal);
                          left.removeIf(
                              later -> row.key().isPresent() && later.key().equals(row.key()));
                        },
                        () -> accepted.add(row.seq())));
      }
    } finally {
      if (!accepted.isEmpty() || !refusals.isEmpty()) {
        table.settle(accepted, refusals);
      }
    }
  }

  private CompletionStage<?> send(Row row) {
    try {
      return door.enqueue(
          NewTask.parse(JsonValues.read(Bytes.utf8(row.task()), JsonNode.class), Instant.now()));
    } catch (WireException | IllegalArgumentException | InvalidTaskException e) {
      return CompletableFuture.failedStage(
          new InvalidTaskException("the row cannot be read: " + e.getMessage()));
    }
  }

  /**
   * Waits for the answer to a row. Throws if the mesh is unavailable, because that concerns all
   * rows.
   */
  private static Optional<Refusal> refusalOf(Row row, CompletionStage<?> answer) {
    try {
      TaskHandle.join(answer);
      return Optional.empty();
    } catch (TasksException e) {
      if (e.code() == Code.GONE) {
        return Optional.empty(); // an earlier submission has run
      } else if (e.code() == Code.TOO_MUCH) {
        return Optional.of(
            new Refusal(row.seq(), System.currentTimeMillis() + NO_ROOM_MILLIS, e.getMessage()));
      } else if (e.isTemporary()) {
        throw e;
      }
      LOG.log(
          Level.ERROR,
          "the mesh has refused row {0} of mesh_outbox, which now holds back its key: {1}; delete the row, or set its retry_at to 0",
          Long.toString(row.seq()),
          e.getMessage());
      return Optional.of(new Refusal(row.seq(), OutboxTable.NEVER, e.getMessage()));
    }
  }

  private void warnOfOldRows() throws SQLException {
    Instant now = Instant.now();
    if (!now.isBefore(warnAt)) {
      warnAt = now.plus(WARN_EVERY);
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
