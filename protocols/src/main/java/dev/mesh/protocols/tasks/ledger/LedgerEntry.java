package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One entry of the ledger's log: a batch of changes from the leader's scheduler ({@code Desk}), in
 * order. This class writes the changes, and applies them to a {@link Changes}. Not thread-safe.
 *
 * <p>Binary form: a head with the {@link Stamp} and the {@link LedgerId}, then each change as a
 * code and its fields. A worker's id is written once, before the first change that uses it; changes
 * refer to the worker by number.
 */
public final class LedgerEntry {
  private static final int WORKER = 0;
  private static final int SUBMIT = 1;
  private static final int AWARD = 2;
  private static final int END = 3;
  private static final int RETRY = 4;
  private static final int RETURN = 5;
  private static final int REOPEN = 6;
  private static final int FORGET = 7;
  private static final int PAUSE = 8;
  private static final int END_PAGE = 9;
  private static final int STEP = 10;
  private static final int SUSPEND = 11;
  private static final int SIGNAL = 12;
  private static final int RAISE_TOKENS = 13;
  private static final int REOPEN_BY_ID = 14;
  private static final int STARTED = 15;
  private static final int DROP_FAILED = 16;
  private static final int SWEEP = 17;
  private static final int GRANT = 18;
  private static final int YIELD_PERMIT = 19;
  private static final int DELIVER = 20;
  private static final int DELIVERED = 21;
  private static final int SUBMIT_NEW = 22;
  private static final int RECORD = 23;
  private static final int QUEUE_SIGNAL = 24;
  private static final int CONTINUE = 25;
  private static final int PASS_ON = 26;
  private static final int OFFER_AGAIN = 27;
  private static final int SEAL = 28;

  /** The first byte of a stamped entry. An unstamped one begins with its time, and so with 0. */
  private static final int STAMPED = 1;

  private static final int HEAD_BYTES = 3 + 2 * Long.BYTES;

  /** The approximate size of a change without its texts and payloads. */
  private static final int CHANGE_BYTES = 64;

  private static final int NO_WORKER = 0;

  /** The outcome of a change. The order is part of the binary form. */
  public enum Verdict {
    DONE,
    /** The same task is open under this id, or the task has the same signal already. */
    EXISTS,
    /** Another task is open under this id, or the task has another signal of this name. */
    CONFLICT,
    /** A task with this id has ended and is kept. */
    ENDED,
    /** A task with this id has ended and is no longer kept. */
    FORGOTTEN,
    /** The change came too late: the task has a newer award, or has ended. */
    STALE,
    /** The task names a predecessor that the ledger does not know. */
    NO_PREDECESSOR,
    /** There is no room for one more paused kind or step, or the task's limit is reached. */
    TOO_MANY
  }

  private final BinaryWriter out;
  private final Map<WorkerId, Integer> workers = new LinkedHashMap<>();
  private int changes;
  private int bytes;

  /**
   * Creates an empty entry.
   *
   * @param expectedBytes the size to reserve; the entry grows beyond it if necessary
   */
  public LedgerEntry(int expectedBytes) {
    out = new BinaryWriter(expectedBytes);
  }

  public boolean isEmpty() {
    return changes == 0;
  }

  public int size() {
    return changes;
  }

  /** Returns the approximate size of the entry. */
  public int bytes() {
    return bytes;
  }

  /** Returns the entry as a leader proposes it. */
  public Bytes toBytes(Stamp stamp, LedgerId ledger) {
    BinaryWriter head = new BinaryWriter(HEAD_BYTES + out.length()).u8(STAMPED);
    head.i64(stamp.wall()).i64(stamp.steady()).u8(ledger.number()).u8(ledger.count());
    return head.append(out.done()).done();
  }

  /** Returns the entry without a leader's stamp, see {@link Changes#beginUnstamped}. */
  public Bytes toUnstampedBytes(long wallMillis) {
    return new BinaryWriter(HEAD_BYTES + out.length()).i64(wallMillis).append(out.done()).done();
  }

  // ---- writing

  public void submit(String id, TaskContent content, Optional<WorkerId> winner) {
    submit(id, content, winner, false);
  }

  public void submit(String id, TaskContent content, Optional<WorkerId> winner, boolean isNew) {
    int worker = winner.map(this::number).orElse(NO_WORKER);
    begin(isNew ? SUBMIT_NEW : SUBMIT, id, content.length()).i32(worker);
    content.writeTo(out);
  }

  public void award(String id, WorkerId winner) {
    int worker = number(winner);
    begin(AWARD, id, 0).i32(worker);
  }

  public void end(String id, long token, TaskRecord.End end) {
    begin(END, id, end.output().length()).i64(token);
    end.writeTo(out);
  }

  public void retry(String id, long token, String error, long notBefore) {
    begin(RETRY, id, error.length()).i64(token).text(error).i64(notBefore);
  }

  public void giveBack(String id, long token, boolean lost, String why) {
    begin(RETURN, id, why.length()).i64(token).u8(lost ? 1 : 0).text(why);
  }

  public void record(String id, long token, List<StepCommand> commands) {
    begin(RECORD, id, StepCommand.bytes(commands)).i64(token).list(commands, StepCommand::writeTo);
  }

  public void continueAsNew(String id, long token, Continuation next) {
    Bytes binary = next.toBytes();
    begin(CONTINUE, id, binary.length()).i64(token).bytes(binary);
  }

  public void passOn(String id, long token, String why) {
    begin(PASS_ON, id, why.length()).i64(token).text(why);
  }

  public void offerAgain(String id) {
    begin(OFFER_AGAIN, id, 0);
  }

  public void suspend(String id, long token, Wait wait, long until) {
    begin(SUSPEND, id, 0).i64(token);
    wait.writeTo(out);
    out.i64(until);
  }

  public void signal(String id, Step signal, Optional<String> signalId) {
    signal.writeTo(begin(signalId.isPresent() ? QUEUE_SIGNAL : SIGNAL, id, signal.bytes()));
    signalId.ifPresent(out::text);
  }

  public void started(String id, long token, long startedAt) {
    begin(STARTED, id, 0).i64(token).i64(startedAt);
  }

  public void reopen(String id) {
    begin(REOPEN_BY_ID, id, 0);
  }

  public void dropFailed(String id, long order) {
    begin(DROP_FAILED, id, 0).i64(order);
  }

  public void sweep() {
    begin(SWEEP, "", 0);
  }

  public void grant(String ticket) {
    begin(GRANT, ticket, 0);
  }

  public void yieldPermit(String id) {
    begin(YIELD_PERMIT, id, 0);
  }

  public void deliver(Letter.Batch letters) {
    int before = out.length();
    letters.writeTo(begin(DELIVER, "", 0));
    bytes += out.length() - before;
  }

  public void delivered(int ledger, long lastLetter) {
    begin(DELIVERED, "", 0).u8(ledger).i64(lastLetter);
  }

  public void forget(int firstKept, int firstKnown) {
    begin(FORGET, "", 0).i32(firstKept).i32(firstKnown);
  }

  public void endPage(int page) {
    begin(END_PAGE, "", 0).i32(page);
  }

  public void pause(String kind, boolean paused) {
    begin(PAUSE, kind, 0).u8(paused ? 1 : 0);
  }

  public void seal(String call) {
    begin(SEAL, call, 0);
  }

  public void raiseTokens(long floor) {
    begin(RAISE_TOKENS, "", 0).i64(floor);
  }

  private BinaryWriter begin(int code, String id, int more) {
    changes++;
    bytes += CHANGE_BYTES + id.length() + more;
    return out.u8(code).text(id);
  }

  private int number(WorkerId worker) {
    Integer known = workers.get(worker);
    if (known != null) {
      return known;
    }
    int next = workers.size() + 1;
    workers.put(worker, next);
    worker.writeTo(out.u8(WORKER));
    return next;
  }

  // ---- reading

  /**
   * Applies the changes of an entry. Returns one byte for each change: the ordinal of its {@link
   * Verdict}.
   *
   * @throws UnreadableCommandException if this build cannot read a change; earlier ones are applied
   */
  public static Bytes apply(Bytes entry, Changes to) {
    try {
      return applyChanges(entry, to);
    } catch (MalformedException | IllegalArgumentException e) {
      throw new UnreadableCommandException(
          "a change of the ledger is unknown: " + e.getMessage(), e);
    }
  }

  private static Bytes applyChanges(Bytes entry, Changes to) {
    BinaryReader in = new BinaryReader(entry);
    if (entry.isEmpty() || entry.at(0) == 0) {
      to.beginUnstamped(in.i64());
    } else if (in.u8() == STAMPED) {
      to.begin(new Stamp(in.i64(), in.i64()), new LedgerId(in.u8(), in.u8()));
    } else {
      throw new MalformedException("the entry has the unknown form " + entry.at(0));
    }
    BinaryWriter verdicts = new BinaryWriter(64);
    List<WorkerId> known = new ArrayList<>();
    while (in.hasMore()) {
      int code = in.u8();
      if (code == WORKER) {
        known.add(WorkerId.readFrom(in));
      } else {
        verdicts.constant(apply(code, in.text(), in, known, to));
      }
    }
    return verdicts.done();
  }

  private static Verdict apply(
      int code, String id, BinaryReader in, List<WorkerId> known, Changes to) {
    return switch (code) {
      case SUBMIT, SUBMIT_NEW -> {
        int worker = in.i32();
        Optional<WorkerId> winner =
            worker == NO_WORKER ? Optional.empty() : Optional.of(worker(worker, known));
        TaskContent content = TaskContent.readFrom(in);
        TaskSpec.checkReadable(content.spec());
        yield to.submit(id, content, winner, code == SUBMIT_NEW);
      }
      case AWARD -> to.award(id, worker(in.i32(), known));
      case END -> to.end(id, in.i64(), TaskRecord.End.readFrom(in));
      case RETRY -> to.retry(id, in.i64(), in.text(), in.i64());
      case RETURN -> to.giveBack(id, in.i64(), in.flag(), in.text());
      case STEP -> to.step(id, in.i64(), Step.readFrom(in));
      case SUSPEND -> to.suspend(id, in.i64(), Wait.readFrom(in), in.i64());
      case SIGNAL -> to.signal(id, Step.readFrom(in));
      case QUEUE_SIGNAL -> to.queueSignal(id, Step.readFrom(in), in.text());
      case RECORD -> to.record(id, in.i64(), in.list(StepCommand::readFrom));
      case CONTINUE -> to.continueAsNew(id, in.i64(), Continuation.fromBytes(in.bytes()));
      case PASS_ON -> to.passOn(id, in.i64(), in.text());
      case OFFER_AGAIN -> to.offerAgain(id);
      case REOPEN -> {
        TaskRecord failed = TaskRecord.fromBytes(in.bytes());
        TaskSpec.checkReadable(failed.content().spec());
        yield to.reopen(id, Optional.of(failed));
      }
      case REOPEN_BY_ID -> to.reopen(id, Optional.empty());
      case STARTED -> to.started(id, in.i64(), in.i64());
      case DROP_FAILED -> to.dropFailed(id, in.i64());
      case SWEEP -> to.sweep();
      case GRANT -> to.grant(id);
      case YIELD_PERMIT -> to.yieldPermit(id);
      case DELIVER -> to.deliver(Letter.Batch.readFrom(in));
      case DELIVERED -> to.delivered(in.u8(), in.i64());
      case FORGET -> to.forget(in.i32(), in.i32());
      case END_PAGE -> to.endPage(in.i32());
      case PAUSE -> to.pause(id, in.flag());
      case SEAL -> to.seal(id);
      case RAISE_TOKENS -> to.raiseTokens(in.i64());
      default ->
          throw new UnreadableCommandException(
              "a change of the ledger has the unknown kind " + code);
    };
  }

  private static WorkerId worker(int number, List<WorkerId> known) {
    if (number < 1 || number > known.size()) {
      throw new MalformedException("the entry names no worker " + number);
    }
    return known.get(number - 1);
  }

  /** Reads the verdict on one change from the result of {@link #apply}. */
  public static Verdict verdict(Bytes verdicts, int change) {
    return VERDICTS[verdicts.at(change)];
  }

  private static final Verdict[] VERDICTS = Verdict.values();
}
