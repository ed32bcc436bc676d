package dev.mesh.lock.service;

import dev.mesh.client.lock.SessionClock;
import dev.mesh.failures.Failures;
import dev.mesh.groups.link.Parent;
import dev.mesh.lock.LockException;
import dev.mesh.lock.LockException.Code;
import dev.mesh.lock.LockFactory;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.locks.LockAnswer;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.locks.LockTable;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import dev.mesh.protocols.locks.SessionExpiry;
import dev.mesh.protocols.locks.SessionLease;
import dev.mesh.statemachine.inmemory.NumberedMachine;
import dev.mesh.statemachine.inmemory.ServiceGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;

/**
 * Implements locks and sessions at this peer. One Raft group keeps the table of all locks, and is
 * created on first use. Commands are retried under the same number until a majority answers or the
 * caller's time-out expires.
 */
public final class LockService implements Locks {
  public static final String GROUP = "mesh/locks";

  private static final int MAX_NAME = 200;
  private static final int MAX_OWNER = 200;
  private static final int MAX_SESSION = 36; // a UUID
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  /**
   * How long this peer tries to renew the session of an external program. After that, the program
   * should ask another peer.
   */
  private static final Duration RENEWAL_RETRY_TIMEOUT = Duration.ofSeconds(1);

  /** How often a peer without a replica asks whether a waiting request was granted. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The poll interval at a peer with a replica. Such a peer learns of grants at once, so it polls
   * only to see whether the request has ended.
   */
  private static final Duration HOSTED_POLL_INTERVAL = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final OpenCalls calls;
  private final ServiceGroup group;
  private final String peer;
  private final Duration defaultTimeout;
  private final Consumer<LockActor.Command> actor;

  /**
   * Generates request numbers. The numbers start at the current time, so that no number is reused
   * after a restart.
   */
  private final AtomicLong numbers = new AtomicLong(System.currentTimeMillis() << 20);

  /** The latest attempt to open this peer's own session; null before the first. */
  private CompletableFuture<KeptSession> own;

  /**
   * @param peer the id of this peer, used as the owner name of the peer's own session
   */
  public LockService(ActorSystem<?> system, Parent parent, ServiceGroup group, String peer) {
    this.system = system;
    this.calls = OpenCalls.get(system);
    this.group = group;
    this.peer = peer;
    this.defaultTimeout =
        CheckedConfig.section(system.settings().config(), "mesh.locks")
            .duration("session-timeout", SHORTEST_TIMEOUT, LONGEST_TIMEOUT);
    SessionExpiry expiry = new SessionExpiry();
    this.actor = parent.spawn(LockActor.create(group, expiry), LockActor.NAME, Props.empty());
    group.host(
        () ->
            new NumberedMachine(
                new LockMachine(expiry, grant -> actor.accept(new LockActor.Granted(grant))),
                answer -> true),
        () -> actor.accept(LockActor.Signal.REPLICA_OPENED));
  }

  ActorSystem<?> system() {
    return system;
  }

  // ---- sessions that this peer keeps alive

  /**
   * Returns a factory for locks that are acquired under this peer's own session. These locks are
   * not re-entrant: each request competes with all other requests.
   */
  public LockFactory ownLocks() {
    return new SessionLocks(this, this::ownSession, false);
  }

  /** Returns this peer's own session. Opens a new one if the last one has ended. */
  public synchronized CompletionStage<KeptSession> ownSession() {
    if (own == null
        || (own.isDone() && (own.isCompletedExceptionally() || !own.join().isAlive()))) {
      own = keep(peer, defaultTimeout).thenApply(KeptSession::shared).toCompletableFuture();
    }
    return own;
  }

  /** Opens a session for an application. */
  public CompletionStage<KeptSession> openKept(String owner, Duration timeout) {
    return refusal(owner, timeout)
        .map(CompletableFuture::<KeptSession>failedStage)
        .orElseGet(() -> keep(owner, timeout));
  }

  /** Opens a session whose owner and time-out the caller has checked. */
  public CompletionStage<KeptSession> keep(String owner, Duration timeout) {
    String id = UUID.randomUUID().toString();
    return keep(new LockCommand.Open(id, owner, timeout.toMillis()), true);
  }

  /**
   * Opens a session. If the answer takes more than half of the session's time-out, for example
   * during a leader election, the command is sent a second time to get a fresh lease.
   */
  private CompletionStage<KeptSession> keep(LockCommand.Open open, boolean mayRepeat) {
    SessionLease lease = new SessionLease(open.timeoutMillis(), SessionClock.now());
    return done(open, RETRY_TIMEOUT)
        .thenCompose(opened ->
            mayRepeat && lease.remainingMillis(SessionClock.now()) < open.timeoutMillis() / 2
                ? keep(open, false)
                : CompletableFuture.completedStage(KeptSession.start(this, open.session(), lease)));
  }

  // ---- calls

  /** Sends a command, and repeats it until it is answered or the time is over. */
  CompletionStage<LockAnswer> propose(LockCommand command, Duration retryTimeout) {
    return propose(command, retryTimeout, () -> false);
  }

  /**
   * Sends a command, and repeats it until it is answered, the time is over, it becomes obsolete, or
   * the mesh is sealed.
   *
   * @param isObsolete returns true once the command is no longer needed
   */
  CompletionStage<LockAnswer> propose(
      LockCommand command, Duration retryTimeout, BooleanSupplier isObsolete) {
    SealGate seal = SealGate.get(system());
    return repeat(command, retryTimeout, () -> isObsolete.getAsBoolean() || seal.isSealed());
  }

  private CompletionStage<LockAnswer> repeat(
      LockCommand command, Duration retryTimeout, BooleanSupplier isObsolete) {
    if (command.session().length() > MAX_SESSION) {
      return CompletableFuture.failedStage(
          new LockException(
              Code.INVALID,
              "the id of a session has 36 characters, not " + command.session().length()));
    }
    OpenCalls.Call<LockAnswer> call =
        calls.open(retryTimeout.plus(RETRY_TIMEOUT), LockService::unanswered);
    long deadlineNanos = System.nanoTime() + retryTimeout.toNanos();
    BooleanSupplier isOver =
        () -> isObsolete.getAsBoolean() || System.nanoTime() - deadlineNanos > 0;
    ServiceGroup.Proposal proposal = group.begin(command.toBytes());
    CompletionStage<Bytes> sent =
        calls
            .repeat(BACKOFF)
            .unless(isOver)
            .whileFailing(ReplicatedLogException.class::isInstance, proposal::send);
    translated(sent.thenApply(LockAnswer::fromBytes))
        .whenComplete((answer, failure) -> proposal.end())
        .whenComplete((answer, failure) -> call.settle(answer, Failures.unwrap(failure)));
    return call;
  }

  <T> CompletionStage<T> after(Duration pause, Supplier<CompletionStage<T>> next) {
    return calls.after(pause, LockService::unanswered, next);
  }

  Duration pollInterval() {
    return group.isHosted() ? HOSTED_POLL_INTERVAL : POLL_INTERVAL;
  }

  static LockException unanswered(String why, boolean uncertain) {
    return new LockException(Code.UNAVAILABLE, why);
  }

  static boolean isHeldByOthers(Throwable failure) {
    return Failures.unwrap(failure) instanceof LockException known && known.code() == Code.HELD;
  }

  static LockException unavailable(Throwable failure) {
    return Failures.unwrap(failure) instanceof LockException known
        ? known
        : new LockException(Code.UNAVAILABLE, Failures.describe(failure));
  }

  private CompletionStage<Void> done(LockCommand command, Duration retryTimeout) {
    return propose(command, retryTimeout)
        .thenAccept(answer -> {
          if (answer.outcome() != Outcome.DONE) {
            throw failure(answer, command.session(), "");
          }
        });
  }

  static LockException failure(LockAnswer answer, String session, String lock) {
    return switch (answer.outcome()) {
      case NO_SESSION -> LockException.noSession(session);
      case NOT_GRANTED, WAITING ->
          new LockException(Code.HELD, "others hold lock '%s'; wait for it".formatted(lock));
      case FULL -> new LockException(Code.TOO_MUCH, answer.why());
      default -> new LockException(Code.INVALID, answer.why());
    };
  }

  @Override
  public Duration defaultTimeout() {
    return defaultTimeout;
  }

  @Override
  public CompletionStage<String> open(String owner, Duration timeout) {
    String id = UUID.randomUUID().toString();
    return refusal(owner, timeout)
        .map(CompletableFuture::<Void>failedStage)
        .orElseGet(() -> done(new LockCommand.Open(id, owner, timeout.toMillis()), RETRY_TIMEOUT))
        .thenApply(opened -> id);
  }

  private static Optional<LockException> refusal(String owner, Duration timeout) {
    if (timeout.compareTo(SHORTEST_TIMEOUT) < 0 || timeout.compareTo(LONGEST_TIMEOUT) > 0) {
      return Optional.of(
          new LockException(
              Code.INVALID, "the time-out %s of a session is not in 2s to 10m".formatted(timeout)));
    } else if (owner.length() > MAX_OWNER) {
      return Optional.of(
          new LockException(
              Code.INVALID, "the owner of a session has more than 200 characters; shorten it"));
    }
    return Optional.empty();
  }

  @Override
  public CompletionStage<Void> renew(String session) {
    return done(new LockCommand.Renew(session), RENEWAL_RETRY_TIMEOUT);
  }

  @Override
  public CompletionStage<Void> close(String session) {
    return done(new LockCommand.Close(session), RETRY_TIMEOUT);
  }

  @Override
  public CompletionStage<Long> acquire(
      String session, String name, Permits permits, Duration wait) {
    return acquire(session, checkName(name), permits, wait, true);
  }

  /**
   * Acquires a lock. Cancelling the future withdraws the request, unless {@code joins} is true.
   *
   * @param joins see {@link LockCommand.Acquire}
   */
  CompletionStage<Long> acquire(
      String session, String name, Permits permits, Duration wait, boolean joins) {
    LockRequest.Id id = new LockRequest.Id(session, name, numbers.incrementAndGet());
    OpenCalls.Call<Long> granted =
        calls.open(wait.plus(RETRY_TIMEOUT.multipliedBy(2)), LockService::unanswered);
    actor.accept(new LockActor.Await(id, granted));
    LockRequest request = new LockRequest(this, id, joins, wait, granted);
    CompletionStage<Long> answer = granted;
    answer.whenComplete((token, failure) -> {
      actor.accept(new LockActor.Forget(id));
      request.ended(failure);
    });
    request.send(permits, wait);
    return answer;
  }

  CompletionStage<LockAnswer> outcomeOf(LockRequest.Id id, boolean joins) {
    LockQuery query = new LockQuery.FindRequest(id.session(), id.lock(), id.number(), joins);
    return answerTo(query).thenApply(LockAnswer::fromBytes);
  }

  CompletionStage<LockAnswer> stopWaiting(LockRequest.Id id, boolean joins) {
    return propose(
        new LockCommand.StopWaiting(id.session(), id.lock(), id.number(), joins), RETRY_TIMEOUT);
  }

  /**
   * Sends a command that must not be lost, and keeps retrying for the longest possible session
   * time-out.
   */
  CompletionStage<Void> proposeWithRetries(LockCommand command) {
    return repeat(command, LONGEST_TIMEOUT, () -> false).thenAccept(answer -> {});
  }

  @Override
  public CompletionStage<Void> release(String session, String name, long token) {
    return done(new LockCommand.Release(session, checkName(name), token), RETRY_TIMEOUT);
  }

  // ---- questions

  @Override
  public CompletionStage<Set<String>> endedAmong(Collection<String> sessions) {
    Set<String> ended = new HashSet<>();
    CompletionStage<?> asked =
        Stages.inLots(
            List.copyOf(sessions),
            LockQuery.EndedAmong.MAX_SESSIONS,
            lot -> read(new LockQuery.EndedAmong(lot)).thenAccept(in -> ended.addAll(in.texts())));
    return translated(asked.thenApply(done -> ended));
  }

  @Override
  public CompletionStage<List<LockView>> list() {
    return translated(listAfter("", new ArrayList<>()));
  }

  private CompletionStage<List<LockView>> listAfter(String name, List<LockView> found) {
    return read(new LockQuery.LocksAfter(name))
        .thenCompose(in ->
            found.addAll(in.list(LockView::readFrom))
                ? listAfter(found.get(found.size() - 1).name(), found)
                : CompletableFuture.completedStage(List.copyOf(found)));
  }

  @Override
  public CompletionStage<Optional<LockView>> find(String name) {
    return translated(readLock(checkName(name)));
  }

  /** Waits until a lock is in the wanted state, see {@link ServiceGroup#readUntil}. */
  CompletionStage<Optional<LockView>> awaitLock(
      String name, Predicate<Optional<LockView>> isWanted, BooleanSupplier isOver) {
    return translated(group.readUntil(() -> readLock(name), isWanted, isOver));
  }

  private CompletionStage<Optional<LockView>> readLock(String name) {
    return read(new LockQuery.FindLock(name)).thenApply(in -> in.optional(LockView::readFrom));
  }

  private CompletionStage<BinaryReader> read(LockQuery query) {
    return answerTo(query).thenApply(BinaryReader::new);
  }

  private CompletionStage<Bytes> answerTo(LockQuery query) {
    return group.read(query.toBytes(), () -> query.answer(new LockTable()));
  }

  private static <T> CompletionStage<T> translated(CompletionStage<T> call) {
    return call.exceptionallyCompose(
        failure -> CompletableFuture.failedStage(unavailable(failure)));
  }

  static String checkName(String name) {
    if (!Names.isValid(name, MAX_NAME, "._:/-")) {
      throw new LockException(
          Code.INVALID,
          "lock '%s' is not 1 to 200 letters, digits, '.', '_', ':', '/' or '-'".formatted(name));
    }
    return name;
  }
}
