package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The state of a task in the ledger. Immutable. Times are wall clock milliseconds, read by the peer
 * that led the ledger at the time.
 *
 * @param content the task as it was submitted. A large payload is dropped when the task ends,
 *     unless the task has failed
 * @param order the number of tasks that the ledger accepted before this one. A manual retry counts
 *     as a new submission, here and in {@code submittedAt}
 * @param award the latest assignment to a worker; empty if the task was never assigned
 * @param tries the earlier attempts
 * @param history the steps that its handler has finished; only open and failed tasks keep the
 *     results of their steps
 * @param end how the task has ended; empty while the task is open
 * @param storedSeed empty while the {@link #seed} follows from the submission, and below level 4
 * @param stop the cancel or the expiry of an exact task, which ends in that way once it has
 *     settled. Only a record with a stored seed has one
 */
public record TaskRecord(
    String id,
    TaskContent content,
    long order,
    long submittedAt,
    Optional<Award> award,
    Tries tries,
    History history,
    Optional<End> end,
    Optional<Seed> storedSeed,
    Optional<Stop> stop) {

  /** The approximate size of a record in memory, without the parts of variable length. */
  private static final int OVERHEAD = 300;

  /** The largest payload that stays with a task that has ended without failing. */
  public static final int MAX_KEPT_PAYLOAD = 1024;

  // The forms of the award. Only a task with wake-ups or earlier attempts pays for the long one.
  private static final int NO_AWARD = 0;
  private static final int SHORT_FORM = 1;
  private static final int LONG_FORM = 2;
  private static final int RETRIED_WITHOUT_AWARD = 3;

  /**
   * The assignment of the task to a worker. An award begins an attempt, unless it wakes a handler
   * that has waited.
   *
   * @param token the fencing token; it grows with every award of the ledger
   * @param attempt 1 for the first award of the task, 2 for the second, and so on
   * @param wakeUps how many of these awards were wake-ups
   * @param since the time of the award that began the attempt
   */
  public record Award(
      WorkerId worker, long token, int attempt, long at, State state, int wakeUps, long since) {
    /** Creates an award of a task that was never woken. */
    public Award(WorkerId worker, long token, int attempt, long at, State state) {
      this(worker, token, attempt, at, state, 0, at);
    }

    /** The states of an award. */
    public enum State {
      /** The worker holds the task. */
      HELD,
      /**
       * The worker was lost or returned the task. Its result still counts if it arrives before the
       * next award.
       */
      RETURNED,
      /** The worker reported a failure. */
      FAILED,
      /** The handler sleeps or waits for an event, and will run again. */
      SUSPENDED
    }

    Award with(State next) {
      return new Award(worker, token, attempt, at, next, wakeUps, since);
    }

    /** Returns the note that ends the attempt of this award. */
    public Note note(long now, String text) {
      return new Note(now, worker.peer(), attempt, text, wakeUps, since, 0);
    }
  }

  /**
   * The end of a task.
   *
   * @param output the result of a completed task. As UTF-8, the error of a failed task, or the name
   *     of the caller who has cancelled a task, if that is known
   * @param startedAt the start time of the handler; 0 if it did not start, or if the task did not
   *     end with the handler's result
   * @param isPermanent whether the task has failed, and its handler has said that a retry cannot
   *     help
   * @param isStuck see {@link TaskRecord#isStuck}. Such a failure is not permanent
   */
  public record End(
      Status status, Bytes output, long startedAt, long at, boolean isPermanent, boolean isStuck) {
    /** In the binary form, a permanent failure has this number in place of its status. */
    private static final int PERMANENT = 0x80;

    private static final int STUCK = 0x81;

    private static final List<Status> STATUSES = List.of(Status.values());

    /** Returns the end of a task that a caller has cancelled. The name may be empty. */
    public static End cancelledBy(String caller, long at) {
      return new End(Status.CANCELLED, Bytes.utf8(caller), 0, at);
    }

    public End(Status status, Bytes output, long startedAt, long at) {
      this(status, output, startedAt, at, false);
    }

    public End(Status status, Bytes output, long startedAt, long at, boolean isPermanent) {
      this(status, output, startedAt, at, isPermanent, false);
    }

    /** Returns this failure as the end of a stuck task. */
    public End stuck() {
      return new End(Status.FAILED, output, startedAt, at, false, true);
    }

    public void writeTo(BinaryWriter out) {
      out.u8(isStuck ? STUCK : isPermanent ? PERMANENT : STATUSES.indexOf(status))
          .bytes(output)
          .i64(startedAt)
          .i64(at);
    }

    public static End readFrom(BinaryReader in) {
      int code = in.u8();
      boolean isMarked = code == PERMANENT || code == STUCK;
      if (!isMarked && code >= STATUSES.size()) {
        throw new BinaryReader.MalformedException(code + " is not the status of an ended task");
      }
      Status status = isMarked ? Status.FAILED : STATUSES.get(code);
      return new End(status, in.bytes(), in.i64(), in.i64(), code == PERMANENT, code == STUCK);
    }
  }

  /**
   * The cancel or the expiry of an exact task.
   *
   * @param end the end that any other task would have got
   * @param token the fencing token of the latest run before the stop; 0 if there was none
   */
  public record Stop(End end, long token) {
    void writeTo(BinaryWriter out) {
      end.writeTo(out);
      out.i64(token);
    }

    static Stop readFrom(BinaryReader in) {
      return new Stop(End.readFrom(in), in.i64());
    }
  }

  /** The ways in which a task ends. The order is part of the binary form. */
  public enum Status {
    COMPLETED,
    FAILED,
    CANCELLED,
    EXPIRED
  }

  /** Creates a record whose seed follows from its submission. */
  public TaskRecord(
      String id,
      TaskContent content,
      long order,
      long submittedAt,
      Optional<Award> award,
      Tries tries,
      History history,
      Optional<End> end) {
    this(
        id,
        content,
        order,
        submittedAt,
        award,
        tries,
        history,
        end,
        Optional.empty(),
        Optional.empty());
  }

  public Seed seed() {
    return storedSeed.orElseGet(() -> Seed.ofSubmission(id, submittedAt, order));
  }

  /** Returns whether the task has failed, and is not stuck. */
  public boolean hasFailed() {
    return isFailedOrStuck() && !isStuck();
  }

  /**
   * Returns whether the task waits for a manual retry. Both states are stored and answered as
   * failed.
   */
  public boolean isFailedOrStuck() {
    return end.isPresent() && end.get().status() == Status.FAILED;
  }

  public boolean isOpen() {
    return end.isEmpty();
  }

  /** Returns whether an exact task is still open after its cancel or its deadline. */
  public boolean isStopping() {
    return isOpen() && stop.isPresent();
  }

  /**
   * Returns whether an exact task has stopped with an error before its work was settled and undone.
   */
  public boolean isStuck() {
    return end.isPresent() && end.get().isStuck();
  }

  /** Returns whether the task cleans up after another one. This needs the history. */
  public boolean isCleanup() {
    return history
        .find(EntryKind.CANCEL)
        .filter(it -> !it.result().asUtf8().equals(id))
        // An exact task names itself, also if it is now kept under another id.
        .filter(it ->
            history
                .find(EntryKind.KEPT_FROM)
                .filter(was -> was.result().equals(it.result()))
                .isEmpty())
        .isPresent();
  }

  /** Returns whether a worker holds the task. */
  public boolean isHeld() {
    return isOpen() && award.isPresent() && award.get().state() == Award.State.HELD;
  }

  /** Returns whether a result with this fencing token can end the task. */
  public boolean accepts(long token) {
    return isOpen()
        && award.isPresent()
        && award.get().token() == token
        && (award.get().state() == Award.State.HELD || award.get().state() == Award.State.RETURNED);
  }

  /** Returns whether the latest run may still add to the history. */
  public boolean acceptsReports() {
    return award.filter(it -> accepts(it.token())).isPresent();
  }

  /** Returns the approximate size of this record, in memory and in binary form. */
  public int bytes() {
    int sum = bytes(id, content) + history.bytes() + tries.bytes();
    return sum + end.map(how -> how.output().length()).orElse(0);
  }

  /** Returns the size of the large values in the payload, the history and the result. */
  public long largeBytes() {
    return (long) history.largeBytes()
        + LargeValue.lengthBehind(content.payload())
        + LargeValue.lengthBehind(result());
  }

  /** Returns these values, each as often as the record refers to it. */
  public List<LargeValue> largeValues() {
    return largeBytes() == 0
        ? List.of()
        : Stream.concat(
                Stream.of(content.payload(), result()),
                history.entries().stream()
                    .filter(it -> it.largeBytes() > 0)
                    .map(HistoryEntry::result))
            .flatMap(it -> LargeValue.referredBy(it).stream())
            .toList();
  }

  /**
   * Returns the large values of an open task without those of the entries that another version of
   * it has in the same places.
   *
   * @param changed the result of {@link History#changedSince} for the two
   */
  public List<LargeValue> largeValuesBeside(TaskRecord other, int[] changed) {
    List<HistoryEntry> all = history.entries();
    int common = Math.min(all.size(), other.history.entries().size());
    Stream<Bytes> own =
        IntStream.concat(
                IntStream.of(changed).filter(it -> it < common),
                IntStream.range(common, all.size()))
            .mapToObj(all::get)
            .filter(it -> it.largeBytes() > 0)
            .map(HistoryEntry::result);
    return Stream.concat(Stream.of(content.payload()), own)
        .flatMap(it -> LargeValue.referredBy(it).stream())
        .toList();
  }

  private Bytes result() {
    return end.isEmpty() || isFailedOrStuck() ? Bytes.EMPTY : end.get().output();
  }

  /** Returns the size of a new task's record. */
  public static int bytes(String id, TaskContent content) {
    return OVERHEAD + id.length() + content.length();
  }

  /** Returns the record with its next award. */
  public TaskRecord awarded(WorkerId worker, long token, long now) {
    if (award.isEmpty()) {
      return with(Optional.of(new Award(worker, token, 1, now, Award.State.HELD)), tries, history);
    }
    Award last = award.get();
    boolean wakes = last.state() == Award.State.SUSPENDED && !tries.hasEnded(last);
    int wakeUps = last.wakeUps() + (wakes ? 1 : 0);
    long since = wakes ? last.since() : now;
    Award next =
        new Award(worker, token, last.attempt() + 1, now, Award.State.HELD, wakeUps, since);
    return with(Optional.of(next), tries, history);
  }

  /** Works like {@link #awarded} as data format 4 did, which counted no wake-ups. */
  public TaskRecord awardedInFormat4(WorkerId worker, long token, long now) {
    int attempt = award.map(Award::attempt).orElse(0) + 1;
    Award next = new Award(worker, token, attempt, now, Award.State.HELD);
    return with(Optional.of(next), tries, history);
  }

  /**
   * Returns the record after its award has ended in {@code state}; the task waits for the next
   * award.
   */
  public TaskRecord waiting(Award.State state, Tries next) {
    return with(award.map(last -> last.with(state)), next, history);
  }

  /** Returns the record with no lost worker counted against the task. */
  public TaskRecord withoutLosses() {
    return tries.losses() == 0 ? this : with(award, tries.withoutLosses(), history);
  }

  /** Returns the record with one more finished step. */
  public TaskRecord stepped(HistoryEntry step) {
    return with(award, tries, history.with(step));
  }

  /** Returns the record of a task whose handler sleeps or waits for an event. */
  public TaskRecord suspended(Wait wait, long until) {
    Optional<Award> last = award.map(it -> it.with(Award.State.SUSPENDED));
    return with(last, tries, history.waitingFor(wait, until));
  }

  private TaskRecord with(Optional<Award> nextAward, Tries nextTries, History nextSteps) {
    return new TaskRecord(
        id, content, order, submittedAt, nextAward, nextTries, nextSteps, end, storedSeed, stop);
  }

  public TaskRecord with(Tries other) {
    return with(award, other, history);
  }

  /** Returns the time of submission before any manual retry. A pass knows its task by that time. */
  public long firstSubmittedAt() {
    return tries.firstSubmittedAt() == 0 ? submittedAt : tries.firstSubmittedAt();
  }

  public TaskRecord withFirstSubmission(long at) {
    return at == firstSubmittedAt() ? this : with(tries.withFirstSubmission(at));
  }

  /** Returns the record with a note about the act of a person, which is no attempt. */
  public TaskRecord remarked(long at, String text) {
    return with(tries.with(0, 0, tries.notBefore(), Note.ofRepair(at, text)));
  }

  public TaskRecord with(Seed seed) {
    return new TaskRecord(
        id, content, order, submittedAt, award, tries, history, end, Optional.of(seed), stop);
  }

  /** Returns the record with another {@link #stop}. */
  public TaskRecord withStop(Optional<Stop> other) {
    return new TaskRecord(
        id, content, order, submittedAt, award, tries, history, end, Optional.of(seed()), other);
  }

  public TaskRecord with(Tags tags) {
    return new TaskRecord(
        id, content.with(tags), order, submittedAt, award, tries, history, end, storedSeed, stop);
  }

  /** Returns the record with another payload and other steps. */
  public TaskRecord withData(Bytes payload, History other) {
    TaskContent changed = new TaskContent(content.digest(), content.spec(), payload);
    return new TaskRecord(
        id, changed, order, submittedAt, award, tries, other, end, storedSeed, stop);
  }

  /** Returns the record of a task that cannot run again, because its payload and steps are gone. */
  public TaskRecord withoutData() {
    TaskContent unknown = TaskContent.withUnknownPayload(content.spec());
    return new TaskRecord(
        id, unknown, order, submittedAt, award, tries, History.NONE, end, storedSeed, stop);
  }

  public TaskRecord withoutPayload() {
    return withData(Bytes.EMPTY, history);
  }

  /** Returns the record with only the beginning of each step's result. */
  public TaskRecord withPreviews() {
    return withData(content.payload(), history.withPreviews());
  }

  /** Returns the record with its waits moved to a clock that is so far ahead. */
  public TaskRecord withWaitsMoved(long millis) {
    return with(award, tries.withWaitMoved(millis), history.withWaitsMoved(millis));
  }

  /** Returns a copy that does not share its bytes with a larger array. */
  public TaskRecord copy() {
    return new TaskRecord(
        id, content.copy(), order, submittedAt, award, tries, history, end, storedSeed, stop);
  }

  /**
   * Returns the record of the ended task. A failed task keeps its payload and the results of its
   * steps, so that a manual retry can continue after them.
   */
  public TaskRecord ended(End how) {
    return ended(how, LedgerBounds.DEFAULT);
  }

  public TaskRecord ended(End how, LedgerBounds bounds) {
    Bytes payload =
        content.payload().length() <= MAX_KEPT_PAYLOAD ? content.payload() : Bytes.EMPTY;
    TaskRecord kept =
        how.status() == Status.FAILED ? this : withData(payload, history.withPreviews(bounds));
    return new TaskRecord(
        id,
        kept.content,
        order,
        submittedAt,
        award,
        tries,
        kept.history,
        Optional.of(how),
        storedSeed,
        stop);
  }

  /** Returns a short record for lists: without payload and result, and with the latest error. */
  public TaskRecord brief() {
    Optional<End> shorter =
        end.map(how ->
            new End(
                how.status(),
                briefOutput(how),
                how.startedAt(),
                how.at(),
                how.isPermanent(),
                how.isStuck()));
    return new TaskRecord(
        id,
        content.withoutPayload(),
        order,
        submittedAt,
        award,
        tries.brief(),
        new History(List.of(), history.awaits(), history.until()),
        shorter,
        storedSeed,
        stop);
  }

  /** Works like {@link #brief}, and keeps the published state. */
  public TaskRecord briefWithState() {
    return brief()
        .withData(
            Bytes.EMPTY,
            new History(
                history.find(EntryKind.STATE).stream().toList(),
                history.awaits(),
                history.until()));
  }

  private static Bytes briefOutput(End how) {
    return how.status() == Status.FAILED
        ? Bytes.utf8(Note.brief(how.output().asUtf8()))
        : Bytes.EMPTY;
  }

  /**
   * Returns the record of a failed task that is open again. The count of failures is reset, and the
   * attempts stay.
   */
  public TaskRecord reopened(long newOrder, long now) {
    Optional<Award> last = award.map(it -> it.with(Award.State.FAILED));
    Tries next =
        award.isEmpty() || end.isEmpty()
            ? new Tries(0, 0, 0, tries.notes().stream().filter(Note::isRepair).toList())
            : withLastAttempt(award.get(), end.get()).retried(submittedAt, now);
    return new TaskRecord(
        id, content, newOrder, now, last, next, history, Optional.empty(), storedSeed, stop);
  }

  /** Works like {@link #reopened} for a cancel, which the attempts do not list as a retry. */
  public TaskRecord reopenedForCancel(long newOrder, long now) {
    TaskRecord again = reopened(newOrder, now);
    Tries next = award.isEmpty() ? again.tries : withoutEnd().tries.resubmitted(submittedAt);
    return again.with(next).remarked(now, "runs again for a cancel");
  }

  /** Returns the record of a task that is open again after an end without a failure. */
  public TaskRecord restarted(long newOrder, long now) {
    End how = end.orElseThrow();
    Bytes note =
        Bytes.utf8(how.status() == Status.COMPLETED ? "it has completed" : "it was stopped");
    Tries next =
        award
            .map(it ->
                withLastAttempt(it, new End(how.status(), note, 0, how.at()))
                    .resubmitted(submittedAt))
            .orElse(tries);
    return new TaskRecord(
        id,
        content,
        newOrder,
        now,
        award.map(it -> it.with(Award.State.SUSPENDED)),
        next,
        history,
        Optional.empty(),
        storedSeed,
        stop);
  }

  /**
   * Returns the record of a failed task that is about to end in another way. Its error is a note.
   */
  public TaskRecord withoutEnd() {
    Optional<Award> last = award.map(it -> it.with(Award.State.FAILED));
    Tries next = award.map(it -> withLastAttempt(it, end.orElseThrow())).orElse(tries);
    return new TaskRecord(
        id, content, order, submittedAt, last, next, history, Optional.empty(), storedSeed, stop);
  }

  private Tries withLastAttempt(Award last, End how) {
    return tries.hasEnded(last)
        ? tries
        : tries.with(0, 0, 0, last.note(how.at(), how.output().asUtf8()));
  }

  // ---- binary form

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(bytes());
    writeTo(out);
    return out.done();
  }

  public void writeTo(BinaryWriter out) {
    out.text(id);
    content.writeTo(out);
    out.i64(order).i64(submittedAt);
    int form = formOfAward();
    out.u8(form);
    award.ifPresent(it -> {
      it.worker().writeTo(out);
      out.i64(it.token()).i32(it.attempt()).i64(it.at()).constant(it.state());
      if (form == LONG_FORM) {
        out.i32(it.wakeUps()).i64(it.since());
      }
    });
    tries.writeTo(out, form >= LONG_FORM);
    history.writeTo(out);
    out.u8(end.isPresent() ? 1 : 0);
    end.ifPresent(it -> it.writeTo(out));
    storedSeed.ifPresent(it -> it.writeTo(out));
    stop.ifPresent(it -> it.writeTo(out));
  }

  private int formOfAward() {
    if (award.isEmpty()) {
      return tries.firstSubmittedAt() == 0 ? NO_AWARD : RETRIED_WITHOUT_AWARD;
    }
    return award.get().wakeUps() > 0 || tries.needsLongForm() ? LONG_FORM : SHORT_FORM;
  }

  /** Reads only the id from the binary form of a record. */
  public static String idOf(Bytes record) {
    return new BinaryReader(record).text();
  }

  public static TaskRecord fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    String id = in.text();
    TaskContent content = TaskContent.readFrom(in);
    long order = in.i64();
    long submittedAt = in.i64();
    int form = in.u8();
    Optional<Award> award =
        (form == NO_AWARD || form == RETRIED_WITHOUT_AWARD)
            ? Optional.empty()
            : Optional.of(readAward(in, form));
    Tries tries = Tries.readFrom(in, form >= LONG_FORM);
    History history = History.readFrom(in);
    Optional<End> end = in.optional(End::readFrom);
    Optional<Seed> storedSeed = in.hasMore() ? Optional.of(Seed.readFrom(in)) : Optional.empty();
    Optional<Stop> stop = in.hasMore() ? Optional.of(Stop.readFrom(in)) : Optional.empty();
    in.end();
    return new TaskRecord(
        id, content, order, submittedAt, award, tries, history, end, storedSeed, stop);
  }

  private static Award readAward(BinaryReader in, int form) {
    WorkerId worker = WorkerId.readFrom(in);
    long token = in.i64();
    int attempt = in.i32();
    long at = in.i64();
    Award.State state = in.constant(Award.State.values());
    return switch (form) {
      case SHORT_FORM -> new Award(worker, token, attempt, at, state);
      case LONG_FORM -> new Award(worker, token, attempt, at, state, in.i32(), in.i64());
      default -> throw new BinaryReader.MalformedException(form + " is no form of an award");
    };
  }
}
