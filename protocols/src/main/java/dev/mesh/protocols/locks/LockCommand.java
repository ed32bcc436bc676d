package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * A change of the {@link LockTable}. Every command can be repeated safely, so a caller can retry
 * when the outcome is unknown.
 */
public sealed interface LockCommand {
  /** Returns the id of the session that the command is about. */
  String session();

  /**
   * Opens a session.
   *
   * @param owner a human-readable name, such as that of a peer
   * @param timeoutMillis the session ends when it was not renewed for this long
   */
  record Open(String session, String owner, long timeoutMillis) implements LockCommand {}

  record Renew(String session) implements LockCommand {}

  /** Ends a session, and releases all its locks. */
  record Close(String session) implements LockCommand {}

  /**
   * Ends a session, unless it was renewed meanwhile.
   *
   * @param renewals the session's renewal count at the time when the session was found overdue
   */
  record Expire(String session, long renewals) implements LockCommand {}

  /**
   * Asks for a lock. A refusal ends the request, so the request cannot get the lock later.
   *
   * @param request the session's number for this request
   * @param waits whether to wait for the lock if others hold it
   * @param joins whether the request takes over the session's earlier {@link Claim} on this lock,
   *     if there is one. If false, the two requests compete for the lock, as requests of different
   *     sessions do
   * @param at the time of the request, for display
   */
  record Acquire(
      String session,
      String lock,
      long request,
      Permits permits,
      boolean waits,
      boolean joins,
      long at)
      implements LockCommand {}

  /**
   * A request in the log of release 0.2, which a refusal did not end. Such a log must replay to the
   * same grants and tokens.
   */
  record OldAcquire(Acquire request) implements LockCommand {
    @Override
    public String session() {
      return request.session();
    }
  }

  /**
   * Withdraws a request. If the request has already been granted, the session keeps the lock, and
   * the answer is {@code GRANTED}.
   *
   * @param joins as in {@link Acquire}
   */
  record StopWaiting(String session, String lock, long request, boolean joins)
      implements LockCommand {}

  /** Withdraws a request whose outcome is unknown, and releases the lock if it was granted. */
  record Cancel(String session, String lock, long request) implements LockCommand {}

  /**
   * Releases a lock.
   *
   * @param token the fencing token of the grant; 0 to release all of the session's claims on this
   *     lock, granted or waiting
   */
  record Release(String session, String lock, long token) implements LockCommand {}

  /**
   * Makes all later fencing tokens higher than {@code floor}. This command is used after a restore
   * or a forget, and belongs to no session.
   */
  record RaiseTokens(long floor) implements LockCommand {
    @Override
    public String session() {
      return "";
    }
  }

  int OPEN = 1;
  int RENEW = 2;
  int CLOSE = 3;
  int EXPIRE = 4;
  int OLD_ACQUIRE = 5;
  int STOP_WAITING = 6;
  int CANCEL = 7;
  int RELEASE = 8;
  int RAISE_TOKENS = 9;
  int ACQUIRE = 10;

  default Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(128);
    switch (this) {
      case Open it -> out.u8(OPEN).text(it.session).text(it.owner).i64(it.timeoutMillis);
      case Renew it -> out.u8(RENEW).text(it.session);
      case Close it -> out.u8(CLOSE).text(it.session);
      case Expire it -> out.u8(EXPIRE).text(it.session).i64(it.renewals);
      case Acquire it -> writeAcquire(it, out.u8(ACQUIRE));
      case OldAcquire it -> writeAcquire(it.request, out.u8(OLD_ACQUIRE));
      case StopWaiting it ->
          out.u8(STOP_WAITING).text(it.session).text(it.lock).i64(it.request).u8(it.joins ? 1 : 0);
      case Cancel it -> out.u8(CANCEL).text(it.session).text(it.lock).i64(it.request);
      case Release it -> out.u8(RELEASE).text(it.session).text(it.lock).i64(it.token);
      case RaiseTokens it -> out.u8(RAISE_TOKENS).i64(it.floor);
    }
    return out.done();
  }

  /**
   * Reads a command.
   *
   * @throws MalformedException if this build cannot read the command in full
   */
  static LockCommand fromBytes(Bytes bytes) {
    return BinaryReader.readWhole(bytes, LockCommand::readFrom);
  }

  private static LockCommand readFrom(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case OPEN -> new Open(in.text(), in.text(), in.i64());
      case RENEW -> new Renew(in.text());
      case CLOSE -> new Close(in.text());
      case EXPIRE -> new Expire(in.text(), in.i64());
      case ACQUIRE -> readAcquire(in);
      case OLD_ACQUIRE -> new OldAcquire(readAcquire(in));
      case STOP_WAITING -> new StopWaiting(in.text(), in.text(), in.i64(), in.flag());
      case CANCEL -> new Cancel(in.text(), in.text(), in.i64());
      case RELEASE -> new Release(in.text(), in.text(), in.i64());
      case RAISE_TOKENS -> new RaiseTokens(in.i64());
      default -> throw new MalformedException("a lock command has the unknown kind " + kind);
    };
  }

  private static void writeAcquire(Acquire it, BinaryWriter out) {
    out.text(it.session).text(it.lock).i64(it.request);
    out.i32(it.permits.wanted()).i32(it.permits.all());
    out.flag(it.waits).flag(it.joins).i64(it.at);
  }

  private static Acquire readAcquire(BinaryReader in) {
    return new Acquire(
        in.text(),
        in.text(),
        in.i64(),
        new Permits(in.i32(), in.i32()),
        in.flag(),
        in.flag(),
        in.i64());
  }
}
