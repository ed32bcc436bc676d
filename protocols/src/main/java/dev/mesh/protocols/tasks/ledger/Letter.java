package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.Tenant;
import java.util.List;
import java.util.Optional;

/**
 * A message from the state of one ledger to the state of another. The letters between two ledgers
 * take effect exactly once, and in order.
 */
public sealed interface Letter {
  /** Asks to be told whenever {@code task} ends, until it has completed. */
  record Watch(String task, String dependent) implements Letter {}

  record Unwatch(String task, String dependent) implements Letter {}

  /**
   * Answers a {@link Watch}. An unknown task has not completed.
   *
   * @param result the result of a completed task, unless it is no longer kept
   */
  record Ended(String task, String dependent, boolean completed, Optional<Bytes> result)
      implements Letter {}

  /**
   * Asks the ledger of a limit's key for a permit.
   *
   * @param ticket the sender's number for this request
   * @param place the task's place in its own ledger
   * @param steadyNow the sender's steady time, to which the times of the place refer
   */
  record Ask(long ticket, Limit limit, Place place, long steadyNow, Asker asker)
      implements Letter {}

  /**
   * More about the task of an {@link Ask}. It needs level 2, unless it is {@link #PLAIN}.
   *
   * @param tenant present if the task's line is fair
   * @param needsMore whether the task needs further permits after this one
   */
  record Asker(Optional<Tenant> tenant, boolean needsMore) {
    public static final Asker PLAIN = new Asker(Optional.empty(), false);

    public void writeTo(BinaryWriter out) {
      out.optional(tenant, Tenant::writeTo).flag(needsMore);
    }

    public static Asker readFrom(BinaryReader in) {
      return new Asker(in.optional(Tenant::readFrom), in.flag());
    }
  }

  /**
   * Submits a child to the ledger of its key. The spec names the caller.
   *
   * @param seed empty below level 5
   */
  record Start(String task, TaskContent content, Optional<Seed> seed) implements Letter {}

  /** Cancels the task of a {@link Start}. */
  record Stop(String task, String caller) implements Letter {}

  /**
   * Answers a {@link Start} or a {@link Stop}, when the task has ended and nothing of it works.
   *
   * @param cause the exception of a failed task, if its handler has noted one; the id of the task
   *     that has superseded a cancelled one
   */
  record Returned(String task, String caller, TaskRecord.End end, Optional<Bytes> cause)
      implements Letter {}

  /**
   * Follows what a task waits for, in search of a deadlock. This letter and the next two need level
   * 3.
   *
   * @param passed the waits on the way so far
   * @param hops how many further tasks the letter may visit
   */
  record Probe(String task, List<Waiter> passed, int hops) implements Letter {}

  /**
   * A wait that the ledger can end, if it is part of a deadlock.
   *
   * @param key the key that the task waits for; empty text for any other wait
   * @param expendability of the waits in a deadlock, the one with the highest number ends
   */
  record Waiter(String task, String key, int expendability) {}

  /** Asks the ledger of a child's proxy whether the child's wait for its key still has a bound. */
  record Overdue(String task, String caller) implements Letter {}

  /**
   * Ends the wait of a {@link Waiter}, or that of an {@link Overdue} child.
   *
   * @param keys the keys of its deadlock; none if its wait is over
   * @param isAwaitedByCleanup whether the task goes on, and only the clean-up that waits for it
   *     stops waiting
   */
  record GiveUp(String task, List<String> keys, boolean isAwaitedByCleanup) implements Letter {}

  /**
   * Brings a piece of a large value that later letters refer to. The receiver keeps the value until
   * {@link Unpin}.
   */
  record Piece(LargeValue.Piece piece) implements Letter {}

  /** Says that no further letter refers to a large value, unless its pieces come again. */
  record Unpin(LargeValue value) implements Letter {}

  /** Cancels a child for its exact parent. This letter and the next two need level 4. */
  record Cancel(String task, String parent) implements Letter {}

  /** Queues a signal of an exact parent for its child, once for each {@code signalId}. */
  record Signal(
      String task, String parent, String name, String signalId, Bytes value, Headers headers)
      implements Letter {}

  /** Adds a warning to a task. */
  record Warn(String task, String text) implements Letter {}

  /**
   * Ends a task and its attached descendants without their undos. It needs level 4.
   *
   * @param proxy the sender, if that is the task's proxy; else empty
   */
  record Terminate(String task, String by, String proxy) implements Letter {}

  /** Tells the task of a {@link Start} that its parent has an undo for it. It needs level 5. */
  record HasUndo(String task, String caller, boolean isJob) implements Letter {}

  /** Retries the failed child behind a proxy. It needs level 4. */
  record Retry(String task, String caller) implements Letter {}

  /**
   * Goes ahead of a {@link Returned}, with an entry for the history of the proxy. It needs level 4.
   */
  record Mark(String task, String caller, String entry, String value) implements Letter {}

  /** Answers an {@link Ask}. */
  record Grant(long ticket, String task) implements Letter {}

  /**
   * Withdraws an {@link Ask}, or gives its permit back.
   *
   * @param freeInMillis how long the permit of a rate limit still counts
   */
  record Release(long ticket, long freeInMillis) implements Letter {}

  /**
   * Consecutive letters of one ledger.
   *
   * @param first the number of the first letter, counted from 1 for each pair of ledgers
   */
  record Batch(int from, long first, List<Letter> letters) {
    public void writeTo(BinaryWriter out) {
      out.u8(from).i64(first).list(letters, Letter::writeTo);
    }

    public static Batch readFrom(BinaryReader in) {
      return new Batch(in.u8(), in.i64(), in.list(Letter::readFrom));
    }
  }

  /** The size of a letter with two long ids, without a result. */
  int MAX_BYTES = 520;

  int WATCH = 1;
  int UNWATCH = 2;
  int ENDED = 3;
  int ASK = 4;
  int GRANT = 5;
  int RELEASE = 6;
  int ASK_WITH_ASKER = 7;
  int START = 8;
  int STOP = 9;
  int RETURNED = 10;
  int PIECE = 11;
  int UNPIN = 12;
  int PROBE = 13;
  int OVERDUE = 14;
  int GIVE_UP = 15;
  int CANCEL = 16;
  int SIGNAL = 17;
  int WARN = 18;
  int TERMINATE = 19;
  int MARK = 20;
  int RETRY = 25;
  int HAS_UNDO = 26;
  int START_WITH_SEED = 27;

  /** Returns the large value that the letter's payload or result refers to. */
  default Optional<LargeValue> largeValue() {
    return switch (this) {
      case Start it -> LargeValue.referredBy(it.content().payload());
      case Signal it -> LargeValue.referredBy(it.value());
      case Returned it when it.end().status() == TaskRecord.Status.COMPLETED ->
          LargeValue.referredBy(it.end().output());
      case Ended it -> it.result().flatMap(LargeValue::referredBy);
      default -> Optional.empty();
    };
  }

  /** Returns at least the size of the binary form. */
  default int bytes() {
    return switch (this) {
      case Start it -> MAX_BYTES + it.content().length();
      case Signal it -> 3 * MAX_BYTES + it.value().length() + (int) it.headers().bytes();
      case Warn it -> MAX_BYTES + it.text().length();
      case Piece it -> MAX_BYTES + it.piece().data().length();
      case Returned it ->
          2 * MAX_BYTES + it.end().output().length() + it.cause().map(Bytes::length).orElse(0);
      case Terminate it -> 2 * MAX_BYTES + 3 * it.by().length();
      case Mark _ -> 2 * MAX_BYTES;
      case Probe it -> MAX_BYTES * (1 + it.passed().size());
      case GiveUp it -> MAX_BYTES * (1 + it.keys().size());
      case Ended it -> MAX_BYTES + it.result().map(Bytes::length).orElse(0);
      default -> MAX_BYTES;
    };
  }

  default void writeTo(BinaryWriter out) {
    switch (this) {
      case Watch it -> out.u8(WATCH).text(it.task()).text(it.dependent());
      case Unwatch it -> out.u8(UNWATCH).text(it.task()).text(it.dependent());
      case Ended it -> {
        out.u8(ENDED).text(it.task()).text(it.dependent()).flag(it.completed());
        out.optional(it.result(), (result, to) -> to.bytes(result));
      }
      case Ask it -> {
        boolean isPlain = it.asker().equals(Asker.PLAIN);
        it.limit().writeTo(out.u8(isPlain ? ASK : ASK_WITH_ASKER).i64(it.ticket()));
        it.place().writeTo(out);
        out.i64(it.steadyNow());
        if (!isPlain) {
          it.asker().writeTo(out);
        }
      }
      case Start it -> {
        it.content()
            .writeTo(out.u8(it.seed().isPresent() ? START_WITH_SEED : START).text(it.task()));
        it.seed().ifPresent(seed -> seed.writeTo(out));
      }
      case Stop it -> out.u8(STOP).text(it.task()).text(it.caller());
      case Returned it -> {
        it.end().writeTo(out.u8(RETURNED).text(it.task()).text(it.caller()));
        out.optional(it.cause(), (cause, to) -> to.bytes(cause));
      }
      case Piece it -> it.piece().writeTo(out.u8(PIECE));
      case Unpin it -> it.value().writeTo(out.u8(UNPIN));
      case Probe it -> {
        out.u8(PROBE).text(it.task());
        out.list(
            it.passed(), (one, to) -> to.text(one.task()).text(one.key()).u8(one.expendability()));
        out.i32(it.hops());
      }
      case Overdue it -> out.u8(OVERDUE).text(it.task()).text(it.caller());
      case GiveUp it ->
          out.u8(GIVE_UP).text(it.task()).texts(it.keys()).flag(it.isAwaitedByCleanup());
      case Cancel it -> out.u8(CANCEL).text(it.task()).text(it.parent());
      case Signal it -> {
        out.u8(SIGNAL)
            .text(it.task())
            .text(it.parent())
            .text(it.name())
            .text(it.signalId())
            .bytes(it.value());
        it.headers().writeTo(out);
      }
      case Warn it -> out.u8(WARN).text(it.task()).text(it.text());
      case Terminate it -> out.u8(TERMINATE).text(it.task()).text(it.by()).text(it.proxy());
      case HasUndo it -> out.u8(HAS_UNDO).text(it.task()).text(it.caller()).flag(it.isJob());
      case Retry it -> out.u8(RETRY).text(it.task()).text(it.caller());
      case Mark it ->
          out.u8(MARK).text(it.task()).text(it.caller()).text(it.entry()).text(it.value());
      case Grant it -> out.u8(GRANT).i64(it.ticket()).text(it.task());
      case Release it -> out.u8(RELEASE).i64(it.ticket()).i64(it.freeInMillis());
    }
  }

  static Letter readFrom(BinaryReader in) {
    int code = in.u8();
    return switch (code) {
      case WATCH -> new Watch(in.text(), in.text());
      case UNWATCH -> new Unwatch(in.text(), in.text());
      case ENDED -> new Ended(in.text(), in.text(), in.flag(), in.optional(BinaryReader::bytes));
      case ASK, ASK_WITH_ASKER ->
          new Ask(
              in.i64(),
              Limit.readFrom(in),
              Place.readFrom(in),
              in.i64(),
              code == ASK ? Asker.PLAIN : Asker.readFrom(in));
      case START -> new Start(in.text(), TaskContent.readFrom(in), Optional.empty());
      case START_WITH_SEED ->
          new Start(in.text(), TaskContent.readFrom(in), Optional.of(Seed.readFrom(in)));
      case STOP -> new Stop(in.text(), in.text());
      case RETURNED ->
          new Returned(
              in.text(), in.text(), TaskRecord.End.readFrom(in), in.optional(BinaryReader::bytes));
      case PIECE -> new Piece(LargeValue.Piece.readFrom(in));
      case UNPIN -> new Unpin(LargeValue.readFrom(in));
      case PROBE ->
          new Probe(in.text(), in.list(it -> new Waiter(it.text(), it.text(), it.u8())), in.i32());
      case OVERDUE -> new Overdue(in.text(), in.text());
      case GIVE_UP -> new GiveUp(in.text(), List.copyOf(in.texts()), in.flag());
      case CANCEL -> new Cancel(in.text(), in.text());
      case SIGNAL ->
          new Signal(in.text(), in.text(), in.text(), in.text(), in.bytes(), Headers.readFrom(in));
      case WARN -> new Warn(in.text(), in.text());
      case TERMINATE -> new Terminate(in.text(), in.text(), in.text());
      case HAS_UNDO -> new HasUndo(in.text(), in.text(), in.flag());
      case RETRY -> new Retry(in.text(), in.text());
      case MARK -> new Mark(in.text(), in.text(), in.text(), in.text());
      case GRANT -> new Grant(in.i64(), in.text());
      case RELEASE -> new Release(in.i64(), in.i64());
      default -> throw new BinaryReader.MalformedException("a letter has the unknown kind " + code);
    };
  }
}
