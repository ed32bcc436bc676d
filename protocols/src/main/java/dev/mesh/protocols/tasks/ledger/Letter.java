package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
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
  record Ask(long ticket, Limit limit, Place place, long steadyNow) implements Letter {}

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

  /** Returns at least the size of the binary form. */
  default int bytes() {
    return MAX_BYTES + (this instanceof Ended it ? it.result().map(Bytes::length).orElse(0) : 0);
  }

  default void writeTo(BinaryWriter out) {
    if (this instanceof Watch it) {
      out.u8(WATCH).text(it.task()).text(it.dependent());
    } else if (this instanceof Unwatch it) {
      out.u8(UNWATCH).text(it.task()).text(it.dependent());
    } else if (this instanceof Ended it) {
      out.u8(ENDED).text(it.task()).text(it.dependent()).flag(it.completed());
      out.optional(it.result(), (result, to) -> to.bytes(result));
    } else if (this instanceof Ask it) {
      it.limit().writeTo(out.u8(ASK).i64(it.ticket()));
      it.place().writeTo(out);
      out.i64(it.steadyNow());
    } else if (this instanceof Grant it) {
      out.u8(GRANT).i64(it.ticket()).text(it.task());
    } else if (this instanceof Release it) {
      out.u8(RELEASE).i64(it.ticket()).i64(it.freeInMillis());
    } else {
      throw new IllegalStateException("no form for " + this);
    }
  }

  static Letter readFrom(BinaryReader in) {
    int code = in.u8();
    return switch (code) {
      case WATCH -> new Watch(in.text(), in.text());
      case UNWATCH -> new Unwatch(in.text(), in.text());
      case ENDED -> new Ended(in.text(), in.text(), in.flag(), in.optional(BinaryReader::bytes));
      case ASK -> new Ask(in.i64(), Limit.readFrom(in), Place.readFrom(in), in.i64());
      case GRANT -> new Grant(in.i64(), in.text());
      case RELEASE -> new Release(in.i64(), in.i64());
      default -> throw new BinaryReader.MalformedException("a letter has the unknown kind " + code);
    };
  }
}
