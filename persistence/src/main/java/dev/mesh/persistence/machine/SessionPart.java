package dev.mesh.persistence.machine;

import dev.mesh.persistence.machine.SessionCommand.Answer;
import dev.mesh.persistence.machine.SessionCommand.Status;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.ClientSessions;
import dev.mesh.protocols.raft.ClientSessions.Verdict;
import java.nio.ByteBuffer;
import java.util.function.BiFunction;

/**
 * Applies each command of a client session once, however often it is committed (Raft thesis,
 * section 6.3). The table of sessions is held in memory, and each session is also a stored row. The
 * table's limits are constants and not settings, because they must be equal at all replicas.
 */
final class SessionPart implements MachinePart {
  /** The maximum number of sessions. Opening another one evicts the least recently used session. */
  static final int MAX_SESSIONS = 1024;

  /**
   * The maximum number of answers that a session keeps. It is also the limit for a client's
   * unanswered commands.
   */
  static final int MAX_ANSWERS = 4096;

  private static final int NUMBER = 2;
  private static final byte SESSION = 0x21;
  private static final byte LAST_SESSION = 0x22;

  private final GroupStore store;
  private final BiFunction<Bytes, GroupChanges, Bytes> otherParts;
  private ClientSessions sessions; // null until loaded
  private long lastSession;
  private boolean isLastSessionStored;
  private boolean changed;

  /**
   * Creates the part.
   *
   * @param otherParts applies a command of another part
   */
  SessionPart(GroupStore store, BiFunction<Bytes, GroupChanges, Bytes> otherParts) {
    this.store = store;
    this.otherParts = otherParts;
  }

  @Override
  public int number() {
    return NUMBER;
  }

  @Override
  public Bytes apply(Bytes command, GroupChanges changes) {
    SessionCommand decoded = SessionCommand.decode(command);
    load();
    changed = true;
    if (decoded instanceof SessionCommand.Open) {
      lastSession++;
      isLastSessionStored = false;
      sessions.open(Long.toString(lastSession));
      return encode(lastSession);
    } else if (decoded instanceof SessionCommand.Run run) {
      return run(run, changes).encode();
    }
    throw new IllegalStateException("no rule for " + decoded);
  }

  private Answer run(SessionCommand.Run run, GroupChanges changes) {
    String session = Long.toString(run.session());
    Verdict verdict = sessions.check(session, run.sequence(), run.acknowledgedBelow());
    if (verdict instanceof Verdict.Answered known) {
      return new Answer(Status.DONE, known.answer());
    } else if (verdict instanceof Verdict.Expired) {
      return new Answer(Status.EXPIRED, Bytes.EMPTY);
    }
    Bytes answer = otherParts.apply(run.command(), changes);
    sessions.answered(session, run.sequence(), answer);
    return new Answer(Status.DONE, answer);
  }

  private void load() {
    if (sessions == null) {
      sessions = new ClientSessions(MAX_SESSIONS, MAX_ANSWERS);
      try (GroupView view = store.view()) {
        view.scan(
            new byte[] {SESSION},
            new byte[] {LAST_SESSION},
            (key, row) -> {
              sessions.restore(Long.toString(ByteBuffer.wrap(key).getLong(1)), row);
              return true;
            });
        Bytes last = view.get(new byte[] {LAST_SESSION});
        lastSession = last == null ? 0 : new BinaryReader(last).i64();
        isLastSessionStored = last != null;
      }
    }
  }

  @Override
  public void flush(GroupChanges changes) {
    if (changed) {
      sessions
          .changes()
          .forEach((session, row) ->
              row.ifPresentOrElse(
                  bytes -> changes.put(key(session), bytes), () -> changes.delete(key(session))));
      if (!isLastSessionStored) {
        changes.put(new byte[] {LAST_SESSION}, encode(lastSession));
        isLastSessionStored = true;
      }
      changed = false;
    }
  }

  /** Does nothing: the table in memory is always the newest state. */
  @Override
  public void onCommitted(long writeNumber) {}

  @Override
  public Bytes answer(Bytes query) {
    throw new MalformedException("sessions answer no queries");
  }

  @Override
  public void reset() {
    sessions = null;
    changed = false;
  }

  private static byte[] key(String session) {
    return ByteBuffer.allocate(1 + Long.BYTES)
        .put(SESSION)
        .putLong(Long.parseLong(session))
        .array();
  }

  private static Bytes encode(long number) {
    return new BinaryWriter(Long.BYTES).i64(number).done();
  }
}
