package dev.mesh.protocols.raft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The sessions of a state machine's clients (thesis §6.3). They keep a retried command from being
 * executed twice. They are part of the replicated state: every replica calls this object in the
 * order of the log, so all replicas have the same sessions.
 *
 * <p>A client opens a session with a command. The state machine gives the session a unique id, for
 * example the command's index in the log. The client numbers its commands from 1 and retries a
 * command under the same number. With each command, the client also sends the lowest command number
 * whose answer it still needs.
 *
 * <p>If too many sessions are open, the least recently used one is closed. If a session has too
 * many answers, the one with the lowest number is dropped. A command whose answer was dropped is
 * {@link Verdict.Expired} and never executed again. Not thread-safe.
 */
public final class ClientSessions {
  /** The decision about a command. */
  public sealed interface Verdict {
    /**
     * The command is new: execute it, and report the answer with {@link ClientSessions#answered}.
     */
    record New() implements Verdict {}

    /** The command was executed before, with this answer. */
    record Answered(Bytes answer) implements Verdict {}

    /** The command may have been executed before, so it must not be executed now. */
    record Expired() implements Verdict {}
  }

  private static final int FORMAT = 1;

  private static final class Session {
    private long lastUse;

    /** Answers to commands below this number are not kept. */
    private long floor = 1;

    private final TreeMap<Long, Bytes> answers = new TreeMap<>();
  }

  private final int maxSessions;
  private final int maxAnswers;
  private final Map<String, Session> sessions = new LinkedHashMap<>();
  private final TreeMap<Long, String> byLastUse = new TreeMap<>();
  private final Set<String> changed = new TreeSet<>();
  private long uses;

  /**
   * Creates an object without sessions. All replicas must use the same limits.
   *
   * @param maxSessions the maximum number of open sessions, at least 1
   * @param maxAnswers the maximum number of answers kept for one session, at least 1
   */
  public ClientSessions(int maxSessions, int maxAnswers) {
    if (maxSessions < 1 || maxAnswers < 1) {
      throw new IllegalArgumentException(
          maxSessions + " sessions of " + maxAnswers + " answers: at least 1 each is needed");
    }
    this.maxSessions = maxSessions;
    this.maxAnswers = maxAnswers;
  }

  public int size() {
    return sessions.size();
  }

  boolean isOpen(String session) {
    return sessions.containsKey(session);
  }

  /**
   * Opens a session. If there are too many, closes the least recently used one.
   *
   * @throws IllegalArgumentException if a session with this id is open
   */
  public void open(String session) {
    if (sessions.containsKey(session)) {
      throw new IllegalArgumentException("session " + session + " is open already");
    }
    if (sessions.size() == maxSessions) {
      String oldest = byLastUse.pollFirstEntry().getValue();
      sessions.remove(oldest);
      changed.add(oldest);
    }
    Session opened = new Session();
    sessions.put(session, opened);
    use(session, opened);
  }

  /**
   * Returns what to do with a command.
   *
   * @param sequence the command's number in its session, from 1 on
   * @param acknowledgedBelow the client has the answers to all commands below this number
   */
  public Verdict check(String session, long sequence, long acknowledgedBelow) {
    Session known = sessions.get(session);
    if (known == null) {
      return new Verdict.Expired();
    }
    use(session, known);
    forgetBelow(known, acknowledgedBelow);
    Bytes answer = known.answers.get(sequence);
    if (answer != null) {
      return new Verdict.Answered(answer);
    }
    return sequence < known.floor ? new Verdict.Expired() : new Verdict.New();
  }

  /**
   * Stores the answer to a command that was {@link Verdict.New}.
   *
   * @throws IllegalArgumentException if the command was not new
   */
  public void answered(String session, long sequence, Bytes answer) {
    Session known = sessions.get(session);
    if (known == null || sequence < known.floor || known.answers.containsKey(sequence)) {
      throw new IllegalArgumentException(
          "command " + sequence + " of session " + session + " is not new");
    }
    known.answers.put(sequence, answer);
    if (known.answers.size() > maxAnswers) {
      forgetBelow(known, known.answers.firstKey() + 1);
    }
    changed.add(session);
  }

  private static void forgetBelow(Session session, long number) {
    session.floor = Math.max(session.floor, number);
    session.answers.headMap(session.floor, false).clear();
  }

  private void use(String id, Session session) {
    byLastUse.remove(session.lastUse);
    session.lastUse = ++uses;
    byLastUse.put(session.lastUse, id);
    changed.add(id);
  }

  // Persistence: each session is one row in the state machine's store.

  /** Returns the rows that have changed since the last call; a closed session has an empty row. */
  public Map<String, Optional<Bytes>> changes() {
    Map<String, Optional<Bytes>> rows = new LinkedHashMap<>();
    changed.forEach(
        id -> rows.put(id, Optional.ofNullable(sessions.get(id)).map(ClientSessions::row)));
    changed.clear();
    return rows;
  }

  /** Returns all rows by session id. */
  public Map<String, Bytes> rows() {
    Map<String, Bytes> rows = new TreeMap<>();
    sessions.forEach((id, session) -> rows.put(id, row(session)));
    return rows;
  }

  /**
   * Restores a session from its row. Restore all sessions, in any order, before you call another
   * method.
   *
   * @throws BinaryReader.MalformedException if the bytes are not such a row
   */
  public void restore(String id, Bytes row) {
    BinaryReader in = new BinaryReader(row);
    int format = in.u8();
    if (format != FORMAT) {
      throw new BinaryReader.MalformedException(
          "session " + id + " has format " + format + ": it was written by a newer version");
    }
    Session session = new Session();
    session.lastUse = in.i64();
    session.floor = in.i64();
    for (int left = in.count(); left > 0; left--) {
      session.answers.put(in.i64(), in.bytes());
    }
    in.end();
    sessions.put(id, session);
    byLastUse.put(session.lastUse, id);
    uses = Math.max(uses, session.lastUse);
  }

  private static Bytes row(Session session) {
    BinaryWriter out = new BinaryWriter(64).u8(FORMAT).i64(session.lastUse).i64(session.floor);
    out.i32(session.answers.size());
    session.answers.forEach((sequence, answer) -> out.i64(sequence).bytes(answer));
    return out.done();
  }
}
