package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.locks.LockCommand.Acquire;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * All sessions and their locks. A group of peers replicates the table: each applies the same
 * commands in the same order. Not thread-safe.
 *
 * <p>A lock belongs to a session. When the session ends, everything that it holds is released.
 * Every grant has a fencing token that is greater than all earlier tokens.
 */
public final class LockTable {
  static final int MAX_SESSIONS = 10_000;
  static final int MAX_LOCKS_PER_SESSION = 10_000;
  static final int MAX_CLAIMS = 10_000;

  /** The number of ended requests that a session remembers. */
  private static final int REMEMBERED = 256;

  /** A session and the names of the locks that it holds or waits for. */
  private static final class Session {
    final String owner;
    final long timeoutMillis;
    long renewals;
    final Set<String> locks = new TreeSet<>();

    /**
     * The latest requests that have ended, oldest first. A duplicate may arrive after the request
     * has ended, and must not get the lock again: nobody would release it.
     */
    final Deque<Long> ended = new ArrayDeque<>(0);

    Session(String owner, long timeoutMillis) {
      this.owner = owner;
      this.timeoutMillis = timeoutMillis;
    }

    void requestEnded(long request) {
      if (!ended.contains(request)) {
        ended.add(request);
        if (ended.size() > REMEMBERED) {
          ended.remove();
        }
      }
    }
  }

  /** A waiting request that was granted. */
  public record Grant(String lock, Claim claim) {}

  /** A session as {@link SessionExpiry} sees it. */
  public record SessionState(String id, long timeoutMillis, long renewals) {}

  private final SortedMap<String, Session> sessions = new TreeMap<>();
  private final SortedMap<String, Lock> locks = new TreeMap<>();
  private long lastToken;
  private List<Grant> grants = new ArrayList<>();

  public LockAnswer apply(LockCommand command) {
    if (command instanceof LockCommand.Open it) {
      return open(it);
    } else if (command instanceof LockCommand.RaiseTokens it) {
      lastToken = Math.max(lastToken, it.floor());
      return LockAnswer.DONE;
    }
    Session session = sessions.get(command.session());
    if (session == null) {
      return LockAnswer.NO_SESSION;
    } else if (command instanceof LockCommand.Renew) {
      session.renewals++;
    } else if (command instanceof LockCommand.Close) {
      end(command.session());
    } else if (command instanceof LockCommand.Expire it && it.renewals() == session.renewals) {
      end(command.session());
    } else if (command instanceof LockCommand.StopWaiting it) {
      LockAnswer answer = find(it.session(), it.lock(), it.request(), it.joins());
      if (answer.outcome() != Outcome.GRANTED) {
        cancel(it.session(), it.lock(), it.request());
        return LockAnswer.NOT_GRANTED;
      }
      return answer;
    } else if (command instanceof LockCommand.Cancel it) {
      cancel(it.session(), it.lock(), it.request());
    } else if (command instanceof LockCommand.Release it) {
      release(
          it.lock(),
          it.session(),
          claim ->
              claim.session().equals(it.session())
                  && (it.token() == 0 || claim.token() == it.token()));
    } else if (command instanceof Acquire it) {
      LockAnswer answer = acquire(it, session);
      if (answer.outcome() != Outcome.GRANTED && answer.outcome() != Outcome.WAITING) {
        session.requestEnded(it.request());
      }
      return answer;
    } else if (command instanceof LockCommand.OldAcquire it) {
      return acquire(it.request(), session);
    }
    return LockAnswer.DONE;
  }

  private void cancel(String session, String lock, long request) {
    sessions.get(session).requestEnded(request);
    release(lock, session, claim -> claim.is(session, request));
  }

  private LockAnswer open(LockCommand.Open command) {
    if (sessions.size() >= MAX_SESSIONS && !sessions.containsKey(command.session())) {
      return LockAnswer.full(LockRefusal.TOO_MANY_SESSIONS, MAX_SESSIONS);
    }
    Session known =
        sessions.putIfAbsent(
            command.session(), new Session(command.owner(), command.timeoutMillis()));
    if (known != null) {
      known.renewals++; // a renewal: the owner's lease starts when it sent this retry
    }
    return LockAnswer.DONE;
  }

  private void end(String id) {
    for (String name : sessions.remove(id).locks) {
      locks.get(name).remove(claim -> claim.session().equals(id));
      grantNext(name);
    }
  }

  private void release(String name, String sessionId, Predicate<Claim> isReleased) {
    Session session = sessions.get(sessionId);
    Lock lock = locks.get(name);
    if (lock != null) {
      Stream.concat(lock.holders().stream(), lock.waiting().stream())
          .filter(isReleased)
          .forEach(claim -> session.requestEnded(claim.request()));
      lock.remove(isReleased);
      grantNext(name);
      if (lock.find(sessionId, 0, true).isEmpty()) {
        session.locks.remove(name);
      }
    }
  }

  private void grantNext(String name) {
    Lock lock = locks.get(name);
    lock.grantNext(() -> ++lastToken).forEach(claim -> grants.add(new Grant(name, claim)));
    if (lock.isUnused()) {
      locks.remove(name);
    }
  }

  private LockAnswer acquire(Acquire command, Session session) {
    Permits permits = command.permits();
    Lock lock = locks.getOrDefault(command.lock(), new Lock(permits.all()));
    Optional<Claim> known = lock.find(command.session(), command.request(), command.joins());
    boolean hasEnded = session.ended.contains(command.request());
    if (known.isEmpty() && hasEnded) {
      return LockAnswer.NOT_GRANTED;
    } else if (lock.all != permits.all()) {
      return LockAnswer.refused(LockRefusal.OTHER_PERMITS, command.lock(), lock.all, permits.all());
    } else if (known.isPresent() && known.get().permits() != permits.wanted()) {
      return LockAnswer.refused(LockRefusal.OTHER_SHARE, command.lock());
    } else if (known.isPresent()) {
      if (!hasEnded && known.get().request() != command.request()) {
        session.requestEnded(known.get().request());
        lock.replace(known.get(), known.get().withRequest(command.request()));
      }
      return known.get().answer();
    } else if (session.locks.size() >= MAX_LOCKS_PER_SESSION) {
      return LockAnswer.full(LockRefusal.TOO_MANY_LOCKS, MAX_LOCKS_PER_SESSION);
    } else if (lock.holders().size() + lock.waiting().size() >= MAX_CLAIMS) {
      return LockAnswer.full(LockRefusal.TOO_MANY_CLAIMS, MAX_CLAIMS, command.lock());
    } else if (lock.canGrant(permits.wanted())) {
      return add(command, session, lock, ++lastToken);
    }
    return command.waits() ? add(command, session, lock, 0) : LockAnswer.NOT_GRANTED;
  }

  /** Adds a claim, which waits if it has no token. */
  private LockAnswer add(Acquire command, Session session, Lock lock, long token) {
    int permits = command.permits().wanted();
    Claim claim = new Claim(command.session(), command.request(), permits, token, command.at());
    (token == 0 ? lock.waiting() : lock.holders()).add(claim);
    locks.put(command.lock(), lock);
    session.locks.add(command.lock());
    return claim.answer();
  }

  /** Returns the requests that have waited and were granted since the last call. */
  public List<Grant> takeGrants() {
    List<Grant> taken = grants;
    grants = new ArrayList<>();
    return taken;
  }

  // ---- questions

  /**
   * Returns the current state of a request.
   *
   * @param joins whether any claim of the session counts, as in {@link LockCommand.Acquire}
   */
  public LockAnswer find(String session, String lock, long request, boolean joins) {
    if (!sessions.containsKey(session)) {
      return LockAnswer.NO_SESSION;
    }
    return Optional.ofNullable(locks.get(lock))
        .flatMap(known -> known.find(session, request, joins))
        .map(Claim::answer)
        .orElse(LockAnswer.NOT_GRANTED);
  }

  public Optional<SessionState> session(String id) {
    return Optional.ofNullable(sessions.get(id))
        .map(session -> new SessionState(id, session.timeoutMillis, session.renewals));
  }

  public List<SessionState> sessions() {
    return sessions.keySet().stream().map(id -> session(id).orElseThrow()).toList();
  }

  /**
   * Returns one page of the locks in use, sorted by name and starting after the name {@code after}.
   * The list fits into one message between peers, and is empty only if no lock follows.
   */
  public List<LockView> locksAfter(String after) {
    List<LockView> page = new ArrayList<>();
    int claims = 0;
    for (String name : locks.tailMap(after + "\0").keySet()) {
      LockView view = lock(name).orElseThrow();
      claims += view.claims();
      if (claims > 2 * LockView.MAX_CLAIMS) {
        break;
      }
      page.add(view);
    }
    return page;
  }

  /** Returns a lock; empty if nobody holds it. */
  public Optional<LockView> lock(String name) {
    return Optional.ofNullable(locks.get(name)).map(lock -> view(name, lock));
  }

  private LockView view(String name, Lock lock) {
    List<Claim> holders = lock.holders().stream().limit(LockView.MAX_CLAIMS).toList();
    List<Claim> waiting = lock.waiting().stream().limit(LockView.MAX_CLAIMS).toList();
    Map<String, String> owners = new TreeMap<>();
    Stream.concat(holders.stream(), waiting.stream())
        .forEach(claim -> owners.put(claim.session(), sessions.get(claim.session()).owner));
    return new LockView(
        name,
        lock.all,
        holders,
        waiting,
        owners,
        lock.holders().size() - holders.size(),
        lock.waiting().size() - waiting.size());
  }

  // ---- snapshots

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(1024).i64(lastToken).i32(sessions.size());
    sessions.forEach((id, session) -> {
      out.text(id).text(session.owner).i64(session.timeoutMillis).i64(session.renewals);
      out.texts(session.locks).list(session.ended, (request, to) -> to.i64(request));
    });
    out.i32(locks.size());
    locks.forEach((name, lock) -> lock.writeTo(out.text(name)));
    return out.done();
  }

  public static LockTable fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    LockTable table = new LockTable();
    table.lastToken = in.i64();
    for (int left = in.count(); left > 0; left--) {
      String id = in.text();
      Session session = new Session(in.text(), in.i64());
      session.renewals = in.i64();
      session.locks.addAll(in.texts());
      session.ended.addAll(in.list(BinaryReader::i64));
      table.sessions.put(id, session);
    }
    for (int left = in.count(); left > 0; left--) {
      table.locks.put(in.text(), Lock.readFrom(in));
    }
    in.end();
    return table;
  }
}
