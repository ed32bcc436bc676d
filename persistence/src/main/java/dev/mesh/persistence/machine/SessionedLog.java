package dev.mesh.persistence.machine;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.persistence.machine.SessionCommand.Answer;
import dev.mesh.persistence.machine.SessionCommand.Status;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A {@link ReplicatedLog} that applies each command at most once, even if the underlying log
 * proposes the command again after an unknown outcome. The first command for a group opens a
 * session with that group, and the commands of a session are numbered. If a group has dropped the
 * session, the next command opens a new session.
 *
 * <p>A command that fails with {@code OUTCOME_UNKNOWN} was applied once or not at all. Thread-safe.
 * No call blocks.
 */
public final class SessionedLog implements ReplicatedLog {
  /**
   * The maximum number of commands that a session may send, counted from its oldest unanswered
   * command.
   */
  private static final int WINDOW = SessionPart.MAX_ANSWERS;

  private final Supplier<ReplicatedLog> log;
  private final Map<GroupId, Session> sessions = new HashMap<>(); // guarded by this

  /**
   * Creates a log on top of another one.
   *
   * @param log supplies the underlying log; called for each command and query
   */
  public SessionedLog(Supplier<ReplicatedLog> log) {
    this.log = log;
  }

  /** This peer's session with one group, and the commands that wait for an answer. */
  private static final class Session {
    private final CompletionStage<Long> number;
    private final TreeSet<Long> open = new TreeSet<>();
    private long next = 1;

    Session(CompletionStage<Long> number) {
      this.number = number;
    }

    synchronized long begin() {
      if (!open.isEmpty() && next - open.first() >= WINDOW) {
        throw new ReplicatedLogException(
            Reason.OVERLOADED,
            "a command of this peer is still open, and %d others have followed it; try again later"
                .formatted(WINDOW));
      }
      open.add(next);
      return next++;
    }

    synchronized long acknowledgedBelow() {
      return open.isEmpty() ? next : open.first();
    }

    synchronized void end(long sequence) {
      open.remove(sequence);
    }
  }

  @Override
  public CompletionStage<Applied> propose(GroupId group, Bytes command) {
    Session session = session(group);
    long sequence;
    try {
      sequence = session.begin();
    } catch (ReplicatedLogException overloaded) {
      return CompletableFuture.failedStage(overloaded);
    }
    return session
        .number
        .thenCompose(number ->
            log.get()
                .propose(
                    group,
                    new SessionCommand.Run(number, sequence, session.acknowledgedBelow(), command)
                        .encode()))
        .whenComplete((applied, failure) -> session.end(sequence))
        .thenApply(applied -> readAnswer(group, session, applied));
  }

  private Applied readAnswer(GroupId group, Session session, Applied applied) {
    Answer answer = Answer.decode(applied.answer());
    if (answer.status() == Status.EXPIRED) {
      forget(group, session);
      throw new ReplicatedLogException(
          Reason.OUTCOME_UNKNOWN,
          group
              + " has dropped this peer's unused session, so it is unknown whether the command was"
              + " applied; read the state before you try again");
    }

    return new Applied(applied.index(), answer.answer());
  }

  private synchronized Session session(GroupId group) {
    Session session = sessions.get(group);
    if (session == null) {
      Session opened = new Session(open(group));
      sessions.put(group, opened);
      opened.number.whenComplete((number, failure) -> {
        if (failure != null) {
          forget(group, opened);
        }
      });
      session = opened;
    }
    return session;
  }

  /**
   * Opens a session. If the outcome is unknown, reports that nothing was done: an unused session
   * does no harm, and the group eventually drops it.
   */
  private CompletionStage<Long> open(GroupId group) {
    return log.get()
        .propose(group, new SessionCommand.Open().encode())
        .thenApply(applied -> new BinaryReader(applied.answer()).i64())
        .exceptionally(failure -> {
          Throwable cause = Failures.unwrap(failure);
          if (cause instanceof ReplicatedLogException known
              && known.reason() == Reason.OUTCOME_UNKNOWN) {
            throw new ReplicatedLogException(
                Reason.UNAVAILABLE,
                group.describe() + " opened no session, so the command was not applied; try again");
          }
          throw failure instanceof RuntimeException runtime
              ? runtime
              : new CompletionException(failure);
        });
  }

  private synchronized void forget(GroupId group, Session session) {
    sessions.remove(group, session);
  }

  @Override
  public CompletionStage<Long> readIndex(GroupId group) {
    return log.get().readIndex(group);
  }

  @Override
  public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
    return log.get().query(group, atLeast, query);
  }
}
