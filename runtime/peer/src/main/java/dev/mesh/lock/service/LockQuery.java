package dev.mesh.lock.service;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockTable;
import dev.mesh.protocols.locks.LockView;
import java.util.List;

/** A question to the {@link LockTable}. */
sealed interface LockQuery {
  int FIND_REQUEST = 1;
  int LOCKS_AFTER = 2;
  int FIND_LOCK = 3;
  int ENDED_AMONG = 4;

  Bytes toBytes();

  Bytes answer(LockTable table);

  /** Asks for the outcome of a request. The answer is a {@code LockAnswer}. */
  record FindRequest(String session, String lock, long request, boolean joins)
      implements LockQuery {
    @Override
    public Bytes toBytes() {
      return writer().u8(FIND_REQUEST).text(session).text(lock).i64(request).flag(joins).done();
    }

    @Override
    public Bytes answer(LockTable table) {
      return table.find(session, lock, request, joins).toBytes();
    }
  }

  /**
   * Asks for a page of the locks in use, starting after {@code name}. The answer is a list of
   * views.
   */
  record LocksAfter(String name) implements LockQuery {
    @Override
    public Bytes toBytes() {
      return writer().u8(LOCKS_AFTER).text(name).done();
    }

    @Override
    public Bytes answer(LockTable table) {
      return writer().list(table.locksAfter(name), LockView::writeTo).done();
    }
  }

  /** Asks for one lock. The answer is an optional view. */
  record FindLock(String name) implements LockQuery {
    @Override
    public Bytes toBytes() {
      return writer().u8(FIND_LOCK).text(name).done();
    }

    @Override
    public Bytes answer(LockTable table) {
      return writer().optional(table.lock(name), LockView::writeTo).done();
    }
  }

  /** Asks which sessions have ended. The answer is a list of their ids. */
  record EndedAmong(List<String> sessions) implements LockQuery {
    static final int MAX_SESSIONS = 2_000;

    @Override
    public Bytes toBytes() {
      return writer().u8(ENDED_AMONG).texts(sessions).done();
    }

    @Override
    public Bytes answer(LockTable table) {
      return writer()
          .texts(sessions.stream().filter(id -> table.session(id).isEmpty()).toList())
          .done();
    }
  }

  static LockQuery fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int kind = in.u8();
    return switch (kind) {
      case FIND_REQUEST -> new FindRequest(in.text(), in.text(), in.i64(), in.flag());
      case LOCKS_AFTER -> new LocksAfter(in.text());
      case FIND_LOCK -> new FindLock(in.text());
      case ENDED_AMONG -> new EndedAmong(in.texts());
      default ->
          throw new BinaryReader.MalformedException("a lock query has the unknown kind " + kind);
    };
  }

  private static BinaryWriter writer() {
    return new BinaryWriter(128);
  }
}
