package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.stream.Stream;

/**
 * The answer to a {@link LockCommand} or to a question about a request.
 *
 * @param token the fencing token of a granted lock; 0 in other answers
 * @param values the names and numbers that the wording of the refusal needs
 */
public record LockAnswer(Outcome outcome, long token, LockRefusal refusal, List<String> values) {
  /** The outcome of a command. The order of the constants is part of the binary form. */
  public enum Outcome {
    DONE,
    /** The session holds the lock. */
    GRANTED,
    /** The request waits in line. */
    WAITING,
    /**
     * The request is neither granted nor waiting: others hold the lock, or the request was
     * withdrawn.
     */
    NOT_GRANTED,
    /** There is no such session: it has ended, and its locks have been released. */
    NO_SESSION,
    REFUSED,
    /** The table has no room for the command now. */
    FULL
  }

  static final LockAnswer DONE = of(Outcome.DONE);
  static final LockAnswer WAITING = of(Outcome.WAITING);
  static final LockAnswer NOT_GRANTED = of(Outcome.NOT_GRANTED);
  static final LockAnswer NO_SESSION = of(Outcome.NO_SESSION);

  private static LockAnswer of(Outcome outcome) {
    return new LockAnswer(outcome, 0, LockRefusal.NONE, List.of());
  }

  static LockAnswer granted(long token) {
    return new LockAnswer(Outcome.GRANTED, token, LockRefusal.NONE, List.of());
  }

  static LockAnswer refused(LockRefusal refusal, Object... values) {
    return new LockAnswer(Outcome.REFUSED, 0, refusal, texts(values));
  }

  static LockAnswer full(LockRefusal refusal, Object... values) {
    return new LockAnswer(Outcome.FULL, 0, refusal, texts(values));
  }

  private static List<String> texts(Object... values) {
    return Stream.of(values).map(String::valueOf).toList();
  }

  /** Returns the reason for a refusal in words. */
  public String why() {
    return refusal.message(values);
  }

  public Bytes toBytes() {
    return new BinaryWriter(32).constant(outcome).i64(token).constant(refusal).texts(values).done();
  }

  public static LockAnswer fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    return new LockAnswer(
        in.constant(Outcome.values()), in.i64(), in.constant(LockRefusal.values()), in.texts());
  }
}
