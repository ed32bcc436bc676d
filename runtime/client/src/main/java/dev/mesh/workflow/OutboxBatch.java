package dev.mesh.workflow;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.json.NewTask;
import dev.mesh.workflow.OutboxCalls.Call;
import dev.mesh.workflow.OutboxTable.Refusal;
import dev.mesh.workflow.OutboxTable.Row;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The rows that a relay has read at once. They are submitted in waves: a row waits for the answers
 * to the earlier rows of its key, and to its predecessors. Not thread-safe.
 *
 * <pre>
 * answer                           the row
 * accepted                         is deleted
 * GONE, at its first submission    is refused for good, because another task has had its id
 * GONE, after a lost answer        is deleted, because its own task may have run
 * INVALID, after the deadline      is deleted, because the task has expired
 * CONFLICT, TOO_LARGE              is refused for good, and holds back its key
 * UNAVAILABLE, READ_ONLY           stays as it is, and the batch ends
 * none within 2 s                  is put off, like the other rows of its kind, until the answer
 * any other                        is tried again later, and holds back its key
 * </pre>
 *
 * <p>INVALID is not final, because it also stands for an expired access token, a predecessor that
 * is still in the table, and an unfinished upgrade.
 */
final class OutboxBatch {

  private static final System.Logger LOG = System.getLogger(TaskOutbox.class.getName());

  /** Older rows may be done and forgotten, for example after this process was frozen. */
  private static final Duration ROWS_ARE_FRESH = Duration.ofSeconds(30);

  /** A refused row waits for as long as it is old, within these bounds. */
  private static final long FIRST_RETRY_MILLIS = 500;

  private static final long LONGEST_RETRY_MILLIS = 60_000;

  private static final Duration WAIT_FOR_ANSWERS = Duration.ofSeconds(2);
  private static final long GIVE_UP_CHECK_MILLIS = 100;

  /** The largest payload in Base64 is longer than the texts that Jackson reads by default. */
  private static final ObjectMapper ROWS =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder().maxStringLength(2 * LargeValue.MAX_BYTES).build())
              .build());

  private record Entry(Row row, Task task) {}

  private final OutboxTable table;
  private final Door door;
  private final OutboxCalls late;
  private final Instant readAt;
  private final List<Entry> left = new ArrayList<>();
  private final Set<String> heldKeys = new HashSet<>();
  private final List<Long> finished = new ArrayList<>();
  private final List<Refusal> refusals = new ArrayList<>();
  private int storedRefusals;

  OutboxBatch(OutboxTable table, Door door, OutboxCalls late, List<Row> rows, Instant readAt) {
    this.late = late;
    this.table = table;
    this.door = door;
    this.readAt = readAt;
    for (Row row : rows) {
      if (!isHeld(row)) {
        read(row);
      }
    }
    heldKeys.clear(); // the rows before an unreadable one go on
  }

  private void read(Row row) {
    try {
      JsonNode json = ROWS.readTree(row.task());
      left.add(new Entry(row, NewTask.parse(json, readAt)));
    } catch (JsonProcessingException
        | RuntimeException e) { // an application with a later release may read it
      refuse(row, retryAt(row), "the row cannot be read: " + e.getMessage());
    }
  }

  private boolean isHeld(Row row) {
    return row.key().filter(heldKeys::contains).isPresent();
  }

  boolean hasNextWave() {
    return !left.isEmpty() && Instant.now().isBefore(readAt.plus(ROWS_ARE_FRESH));
  }

  /**
   * Submits a wave, and notes its answers. Throws afterwards if the mesh was unavailable for a row.
   *
   * @param giveUp says whether to stop waiting for the answers
   */
  void submitWave(BooleanSupplier giveUp) throws InterruptedException, SQLException {
    List<Entry> wave = takeWave();
    boolean mayLeaveCalls = late.hasRoom() && wave.stream().noneMatch(it -> it.row().isLarge());
    List<Entry> waiting =
        wave.stream().filter(it -> late.isWaiting(it.row().seq(), it.task().kind())).toList();
    wave.removeIf(it -> waiting.stream().anyMatch(other -> other.row().seq() == it.row().seq()));
    putOff(waiting);
    List<Call> calls = send(wave);
    awaitAnswers(calls, mayLeaveCalls ? Instant.now().plus(WAIT_FOR_ANSWERS) : Instant.MAX, giveUp);
    RuntimeException failure = null;
    Map<String, List<Long>> notStored = new HashMap<>();
    List<Entry> unanswered = new ArrayList<>();
    for (int i = 0; i < calls.size(); i++) {
      Call call = calls.get(i);
      try {
        if (call.answer().isDone() || giveUp.getAsBoolean()) {
          note(
              wave.get(i),
              call.answer(),
              call.mark(),
              notStored.computeIfAbsent(call.mark(), any -> new ArrayList<>()));
        } else {
          late.keep(wave.get(i).row().seq(), call);
          unanswered.add(wave.get(i));
        }
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    for (Map.Entry<String, List<Long>> it : notStored.entrySet()) {
      table.undoSubmission(it.getValue(), it.getKey());
    }
    storeRefusals();
    putOff(unanswered);
    if (failure != null) {
      throw failure;
    }
    left.removeIf(it -> isHeld(it.row()));
  }

  /** Returns a call for each row: a new one, or an earlier one that has its answer by now. */
  private List<Call> send(List<Entry> wave) throws SQLException {
    String mark =
        table.beginSubmission(
            wave.stream().map(it -> it.row().seq()).filter(it -> !late.has(it)).toList());
    return wave.stream()
        .map(it ->
            late.take(it.row().seq())
                .orElseGet(() ->
                    new Call(
                        it.task().kind(),
                        door.offer(it.task()).toCompletableFuture(),
                        mark,
                        Instant.now())))
        .toList();
  }

  private static void awaitAnswers(List<Call> calls, Instant until, BooleanSupplier giveUp)
      throws InterruptedException {
    CountDownLatch answered = new CountDownLatch(1);
    CompletionStage<?> all =
        CompletableFuture.allOf(
            calls.stream().map(Call::answer).toArray(CompletableFuture<?>[]::new));
    all.whenComplete((done, failure) -> answered.countDown());
    while (!answered.await(GIVE_UP_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
      if (giveUp.getAsBoolean() || Instant.now().isAfter(until)) {
        break;
      }
    }
  }

  /** Lets other rows pass these, which hold back their keys but are not refused. */
  private void putOff(List<Entry> entries) throws SQLException {
    entries.forEach(it -> it.row().key().ifPresent(heldKeys::add));
    long retryAt = entries.stream().mapToLong(it -> retryAt(it.row())).min().orElse(0);
    table.putOff(entries.stream().map(it -> it.row().seq()).toList(), retryAt);
  }

  private List<Entry> takeWave() {
    Set<String> keys = new HashSet<>();
    Set<String> ids = new HashSet<>();
    List<Entry> wave = new ArrayList<>();
    List<Entry> later = new ArrayList<>();
    for (Entry it : left) {
      boolean isFirstOfKey = it.row().key().map(keys::add).orElse(true);
      List<String> after = it.task().relations().after().stream().map(door::idOfNew).toList();
      boolean isFree = isFirstOfKey && Collections.disjoint(ids, after);
      (isFree ? wave : later).add(it);
      ids.add(door.idOfNew(it.task().id()));
    }
    left.clear();
    left.addAll(later);
    return wave;
  }

  private void note(Entry entry, CompletableFuture<?> answer, String mark, List<Long> notStored)
      throws SQLException {
    if (!answer.isDone()) {
      throw new TasksException(Code.UNAVAILABLE, "the outbox was closed before an answer", false);
    }
    try {
      TaskHandle.join(answer);
      finished.add(entry.row().seq());
    } catch (TasksException e) {
      if (e.outcomeKnown()) {
        notStored.add(entry.row().seq());
      }
      if (e.code() == Code.GONE) {
        noteGone(entry.row(), entry.task(), mark);
      } else {
        noteRefusal(entry.row(), entry.task(), e);
      }
    }
  }

  private void noteGone(Row row, Task task, String mark) throws SQLException {
    Optional<String> writer = table.writerOf(row.seq());
    String why =
        "a deleted task has had the id '%s', and the mesh still remembers it".formatted(task.id());
    if (writer.isEmpty()) {
      finished.add(row.seq());
    } else if (writer.get().equals(mark)) {
      refuseForGood(row, why);
    } else if (OutboxWriter.isAnswerLost(writer.get(), readAt.toEpochMilli())) {
      LOG.log(
          Level.WARNING,
          "a row of mesh_outbox may have been submitted before, and is deleted: {0}",
          why);
      finished.add(row.seq());
    } else {
      refuse(row, retryAt(row), why); // the relay that was first may yet note its answer
    }
  }

  private void noteRefusal(Row row, Task task, TasksException refusal) {
    Code code = refusal.code();
    boolean hasExpired = task.timing().deadline().filter(Instant.now()::isAfter).isPresent();
    if (code == Code.UNAVAILABLE || code == Code.READ_ONLY) {
      throw refusal;
    } else if (code == Code.INVALID && hasExpired) {
      LOG.log(Level.WARNING, "task {0} has expired in mesh_outbox, and is deleted", task.id());
      finished.add(row.seq());
    } else if (code == Code.CONFLICT || code == Code.TOO_LARGE) {
      refuseForGood(row, refusal.getMessage());
    } else {
      refuse(row, retryAt(row), refusal.getMessage());
    }
  }

  private void refuseForGood(Row row, String error) {
    LOG.log(
        Level.ERROR,
        "the mesh has refused row {0} of mesh_outbox, which now holds back its key: {1}; delete the row, or set its retry_at to 0",
        Long.toString(row.seq()),
        error);
    refuse(row, OutboxTable.NEVER, error);
  }

  /** Writes the refusals that the table does not have yet. */
  void storeRefusals() throws SQLException {
    List<Refusal> added = List.copyOf(refusals.subList(storedRefusals, refusals.size()));
    storedRefusals = refusals.size();
    table.refuse(added);
  }

  private static long retryAt(Row row) {
    long now = System.currentTimeMillis();
    return now
        + Math.min(Math.max(now - row.createdAt(), FIRST_RETRY_MILLIS), LONGEST_RETRY_MILLIS);
  }

  private void refuse(Row row, long retryAt, String error) {
    refusals.add(new Refusal(row.seq(), retryAt, error));
    row.key().ifPresent(heldKeys::add);
  }

  /** Returns the numbers of the rows to delete. */
  List<Long> finished() {
    return finished;
  }

  List<Refusal> refusals() {
    return refusals;
  }
}
