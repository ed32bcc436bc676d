package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An open or a failed task, with what only its ledger knows about it. Times are by the steady
 * clock.
 *
 * @param since when the task was submitted or, if it has failed, when it failed
 * @param page the page of ended tasks that has the id of a failed task; 0 for an open task
 * @param requeuedAt when the task went to the back of its line, or the rank of a task that it has
 *     replaced; 0 if it has the rank of its submission
 * @param unreadBytes the size of the payload and the steps, if the record was read without them
 */
public record TaskRow(
    TaskRecord record,
    TaskSpec spec,
    String kind,
    long since,
    int page,
    Waits waits,
    Ties ties,
    Permit permit,
    Seat seat,
    long requeuedAt,
    int unreadBytes) {
  /** How long a task keeps the permit of another ledger without getting a worker. */
  static final long UNUSED_PERMIT_MILLIS = 5_000;

  /**
   * The other tasks that a task waits for. This is the task's own copy of their outcomes: a task
   * leaves the list when its end has done, and is never looked up again.
   *
   * @param failed a predecessor that has ended without completing
   * @param overAt when the latest wait for a task or a signal was over; 0 if there was none
   * @param unfit the workers that must not get the task for now
   * @param isWoken whether that wait was over at level 3, so that the task has kept its place
   */
  public record Waits(
      List<String> tasks, Optional<String> failed, long overAt, Unfit unfit, boolean isWoken) {
    public static final Waits NONE = new Waits(List.of(), Optional.empty(), 0, Unfit.NONE, false);

    public Waits forTasks(List<String> others) {
      return forTasks(others, Optional.empty());
    }

    public Waits forTasks(List<String> others, Optional<String> failedOne) {
      return new Waits(others, failedOne, overAt, unfit, isWoken);
    }

    public Waits overAt(long time) {
      return new Waits(tasks, failed, time, unfit, isWoken);
    }

    public Waits with(Unfit next) {
      return new Waits(tasks, failed, overAt, next, isWoken);
    }

    public Waits woken(boolean is) {
      return new Waits(tasks, failed, overAt, unfit, is);
    }
  }

  /**
   * The workers whose code could not run a task, during a rolling deploy.
   *
   * @param workers the name of each worker, or {@code NAME@SESSION} for one of the programs that
   *     share a name, as those with one token do
   * @param until when these workers may try again
   * @param rounds how often all workers were allowed to try again
   */
  public record Unfit(List<String> workers, long until, int rounds) {
    public static final int MAX_WORKERS = 200;

    /** How long a round takes. */
    public static final long MILLIS = 10_000;

    /** After so many sessions of one name, the name counts: a program may change its session. */
    private static final int MAX_SESSIONS = 16;

    static final Unfit NONE = new Unfit(List.of(), 0, 0);

    /** Returns whether a list of {@link #workers} has this one. */
    public static boolean isAmong(List<String> workers, WorkerId worker) {
      return !workers.isEmpty()
          && (workers.contains(worker.peer().value()) || workers.contains(withSession(worker)));
    }

    private static String withSession(WorkerId worker) {
      return worker.peer().value() + worker.session().map(it -> "@" + it).orElse("");
    }

    /** Returns the names of the workers, without their sessions. */
    public List<String> names() {
      return workers.stream().map(it -> it.split("@", 2)[0]).distinct().toList();
    }

    Unfit plus(WorkerId worker, boolean isBySession, long now) {
      String name = worker.peer().value();
      long sessions = workers.stream().filter(it -> it.startsWith(name + "@")).count();
      String added = isBySession && sessions < MAX_SESSIONS ? withSession(worker) : name;
      List<String> all = Stream.concat(workers.stream(), Stream.of(added)).sorted().toList();
      // Only a new name prolongs the round.
      return new Unfit(all, sessions > 0 ? until : now + MILLIS, rounds);
    }

    public Unfit nextRound() {
      return new Unfit(List.of(), 0, rounds + 1);
    }
  }

  /**
   * How a task belongs to others.
   *
   * @param isWatched whether other tasks wait, or have waited, for this one
   * @param isContinued whether the task has started afresh under its id
   */
  public record Ties(boolean isWatched, boolean isContinued, Optional<Owner> owner, Undo undo) {
    static final Ties NONE = new Ties(false, false, Optional.empty(), Undo.NONE);

    public boolean hasUndo() {
      return undo != Undo.NONE;
    }
  }

  /** Whether a task is a child whose parent undoes its result, from level 5 on. */
  public enum Undo {
    NONE,
    /** The child may also undo its own steps. */
    OF_CHILD,
    /** The child is a job, which cannot undo itself. */
    OF_JOB,
    /** Such a job had begun when its parent cancelled it, and so goes on. */
    OF_SPARED_JOB
  }

  /**
   * The task whose handler has started a child.
   *
   * @param step the entry of the parent's history that gets the child's result
   * @param hasCancelled whether the parent was stopped, so that the leader must cancel the child
   */
  public record Owner(String parent, String step, boolean hasCancelled) {}

  /**
   * A task's permit for its {@link Limit}.
   *
   * @param ticket the number of the request to another ledger; 0 if there is none
   * @param at when the task got the permit
   * @param isShelved see {@link Change.Shelve}
   */
  public record Permit(long ticket, boolean isHeld, long at, boolean isShelved) {
    public static final Permit NONE = new Permit(0, false, 0, false);

    /** Stands for the permit of a first limit that is a rate, once the task has started. */
    public static final Permit USED = NONE.granted(0);

    public Permit granted(long now) {
      return new Permit(ticket, true, now, isShelved);
    }
  }

  public static TaskRow of(TaskRecord record, long since) {
    TaskSpec spec = record.content().readSpec();
    String kind = Requirement.kindOf(spec.requirement());
    return new TaskRow(
        record, spec, kind, since, 0, Waits.NONE, Ties.NONE, Permit.NONE, Seat.NONE, 0, 0);
  }

  public String id() {
    return record.id();
  }

  public TaskRow with(TaskRecord next) {
    return new TaskRow(
        next, spec, kind, since, page, waits, ties, permit, seat, requeuedAt, unreadBytes);
  }

  /** Returns a new task with the seed that its parent has given it, if there is one. */
  public TaskRow withSeed(Optional<Seed> seed) {
    return seed.map(it -> with(record.with(it))).orElse(this);
  }

  public TaskRow with(Waits next) {
    return new TaskRow(
        record, spec, kind, since, page, next, ties, permit, seat, requeuedAt, unreadBytes);
  }

  public TaskRow with(Permit next) {
    return new TaskRow(
        record, spec, kind, since, page, waits, ties, next, seat, requeuedAt, unreadBytes);
  }

  public TaskRow with(Ties next) {
    return new TaskRow(
        record, spec, kind, since, page, waits, next, permit, seat, requeuedAt, unreadBytes);
  }

  public TaskRow with(Seat next) {
    return new TaskRow(
        record, spec, kind, since, page, waits, ties, permit, next, requeuedAt, unreadBytes);
  }

  public TaskRow with(Tags tags) {
    return new TaskRow(
        record.with(tags),
        spec.with(tags),
        kind,
        since,
        page,
        waits,
        ties,
        permit,
        seat,
        requeuedAt,
        unreadBytes);
  }

  public TaskRow at(Seat.Stage stage) {
    return with(seat.at(stage));
  }

  public TaskRow requeued(long now) {
    return new TaskRow(
        record, spec, kind, since, page, waits, ties, permit, seat, now, unreadBytes);
  }

  /**
   * Returns a task whose start time, once it has come, hides no later wait in {@link #ownTurn}. The
   * wall clock may have jumped forward since the submission. The task keeps its rank.
   */
  public TaskRow pastStartTime(Stamp now) {
    long skipped = spec.notBefore() - record.submittedAt() - (now.steady() - since);
    return spec.notBefore() <= record.submittedAt() || spec.notBefore() > now.wall() || skipped <= 0
        ? this
        : new TaskRow(
            record,
            spec,
            kind,
            since - skipped,
            page,
            waits,
            ties,
            permit,
            seat,
            rank(),
            unreadBytes);
  }

  TaskRow without(int bytes) {
    return new TaskRow(
        record, spec, kind, since, page, waits, ties, permit, seat, requeuedAt, bytes);
  }

  /** Returns the approximate size of the whole task, as a worker gets it. */
  public int bytes() {
    return record.bytes() + record.history().sharedBytes() + unreadBytes;
  }

  /**
   * Returns the work of a change to the task, see {@link LedgerBounds#lotBytes}. Its shared results
   * do not count: only an award and a failure read them.
   */
  public int weight() {
    return LedgerBounds.TOUCH_BYTES + record.bytes() + unreadBytes;
  }

  public TaskRow with(History history) {
    return with(record.withData(record.content().payload(), history));
  }

  /** Returns the task with news in its history, behind the timers that have ended before. */
  public TaskRow informed(UnaryOperator<History> news, Stamp now) {
    TaskRow next = with(news.apply(record.history().withDueTimers(now)));
    boolean wakes = sleepsUntil() != 0 && next.sleepsUntil() == 0;
    return wakes ? next.with(waits.overAt(Math.min(now.steady(), sleepsUntil()))) : next;
  }

  /** Returns the task after its worker has found that it cannot run it. */
  public TaskRow unfit(boolean isBySession, long now) {
    WorkerId worker = record.award().orElseThrow().worker();
    return with(waits.with(waits.unfit().plus(worker, isBySession, now)));
  }

  /** Returns the task after its worker has got on with it. */
  public TaskRow fit() {
    return with(waits.with(Unfit.NONE));
  }

  public boolean isWatched() {
    return ties.isWatched();
  }

  public TaskRow watched() {
    return with(new Ties(true, ties.isContinued(), ties.owner(), ties.undo()));
  }

  public TaskRow continued() {
    return with(new Ties(ties.isWatched(), true, ties.owner(), ties.undo()));
  }

  public TaskRow ownedBy(Owner owner) {
    return with(new Ties(ties.isWatched(), ties.isContinued(), Optional.of(owner), ties.undo()));
  }

  public TaskRow with(Undo undo) {
    return with(new Ties(ties.isWatched(), ties.isContinued(), ties.owner(), undo));
  }

  public boolean isChildOf(String parent) {
    return ties.owner().isPresent() && ties.owner().get().parent().equals(parent);
  }

  /** Returns whether the task must be cancelled: with its parent, or because it is unwanted. */
  public boolean isAbandoned() {
    return record.stop().isEmpty()
        && (seat.isUnwanted() || (ties.owner().isPresent() && ties.owner().get().hasCancelled()));
  }

  /** Returns whether the task has failed, and stays until an operator deals with it. */
  public boolean needsOperator() {
    return record.isStuck() || (record.hasFailed() && isHead());
  }

  /** Returns whether the task is only the proxy of a child with a key, see {@code ChildProxies}. */
  public boolean isProxy() {
    return spec.queueing().called().isPresent();
  }

  /** Returns whether the task has its key. A failed task blocks the key then. */
  public boolean isHead() {
    return seat.stage() == Seat.Stage.HEAD;
  }

  /** Returns whether the task has left the queue of its key, and must not run again. */
  public boolean hasPassed() {
    return seat.stage() == Seat.Stage.PASSED;
  }

  /** Returns the binary form of the {@link Requirement} for the next worker. */
  public Bytes requirement() {
    List<String> unfit = waits.unfit().workers();
    return unfit.isEmpty()
        ? spec.requirement()
        : Requirement.fromBytes(spec.requirement()).avoiding(unfit).toBytes();
  }

  /** Returns the row of a task that has ended, or is open again. */
  public TaskRow moved(TaskRecord next, long now, int nextPage) {
    return new TaskRow(next, spec, kind, now, nextPage, waits, ties, permit, seat, 0, unreadBytes);
  }

  /** Returns a copy that does not share its bytes with a larger array, such as a log entry. */
  TaskRow copy() {
    TaskRecord copy = record.copy();
    return new TaskRow(
        copy,
        copy.content().readSpec(),
        kind,
        since,
        page,
        waits,
        ties,
        permit,
        seat,
        requeuedAt,
        unreadBytes);
  }

  Table table() {
    if (!record.isOpen()) {
      return Table.FAILED;
    }
    return record.isHeld() ? Table.HELD : Table.WAITING;
  }

  // ---- limits

  /** Returns the limits in the order in which the task takes their permits. */
  public List<Limit> limits() {
    List<Limit> all = new ArrayList<>(spec.queueing().firstLimits());
    spec.limit().ifPresent(all::add);
    Collections.rotate(all, -seat.lane().shift());
    return all;
  }

  /** Returns the last of the {@link #limits}, to which {@link #permit} belongs. */
  public Optional<Limit> limit() {
    int shift = seat.lane().shift();
    return shift == 0 ? spec.limit() : Optional.of(spec.queueing().firstLimits().get(shift - 1));
  }

  /** Returns the other {@link #limits}, to which the permits of the seat belong. */
  public List<Limit> firstLimits() {
    List<Limit> first = spec.queueing().firstLimits();
    return seat.lane().shift() == 0 ? first : limits().subList(0, first.size());
  }

  public boolean lacksFirstPermits() {
    return !seat.lane().takesAtOnce() && seat.heldPermits() < spec.queueing().firstLimits().size();
  }

  /** Returns whether a worker has the task under a rate limit, and its start is not recorded. */
  public boolean awaitsStart() {
    return record.isHeld()
        && ((permit.isHeld() && limit().orElseThrow().isRate())
            || (seat.lane().shift() != 0
                && IntStream.range(0, seat.permits().size())
                    .anyMatch(i ->
                        firstLimits().get(i).isRate()
                            && !seat.permits().get(i).equals(Permit.USED))));
  }

  // ---- when the task is due

  /** Returns the time by which the task ranks among others of its priority. */
  public long rank() {
    return requeuedAt == 0 ? since : requeuedAt;
  }

  /** Returns whether the task has the rank of an earlier one that it has replaced. */
  public boolean hasInheritedRank() {
    return rank() < since;
  }

  /** Returns until when the handler sleeps or waits for a signal; 0 if it does not. */
  public long sleepsUntil() {
    return record.history().unfinishedWait().isPresent() ? record.history().until() : 0;
  }

  /** Returns whether the task waits for an event, a sleep, its key or one of its first limits. */
  public boolean isBlocked(long now) {
    return hasOwnWait(now) || lacksKey() || lacksFirstPermits();
  }

  private boolean hasOwnWait(long now) {
    return !waits.tasks().isEmpty() || sleepsUntil() > now || isAbandoned() || isProxy();
  }

  private boolean lacksKey() {
    return spec.serial().isPresent() && !isHead();
  }

  /**
   * Returns the place at which the task waits for a worker; empty if it waits for anything else.
   */
  public Optional<Place> turn() {
    return lacksFirstPermits() ? Optional.empty() : turnForPermits();
  }

  /** Returns the place of a task that has its key and its round, if it needs these. */
  public Optional<Place> turnForPermits() {
    if (!needsRound()) {
      return turnForRound();
    }
    Optional<Place> own = turnForRound().filter(any -> seat.round() != 0);
    if (spec.tenant().isEmpty()) {
      return own;
    }
    return own.map(it ->
        seat.lane().stage() == LaneSeat.Stage.NONE
            ? place(it.line().with(Line.Timing.FAIR), seat.round())
            : it.inRound(seat.round()));
  }

  private boolean needsRound() {
    return spec.tenant().isPresent() || seat.lane().stage() != LaneSeat.Stage.NONE;
  }

  /** Returns whether the task is due, and waits behind the first tasks of its lane. */
  public boolean isBehindInLane() {
    return seat.lane().stage() == LaneSeat.Stage.INSIDE && seat.round() == 0;
  }

  /** Returns the place of a task that has its key, if it needs one. */
  public Optional<Place> turnForRound() {
    return lacksKey() ? Optional.empty() : ownTurn();
  }

  /** Returns the place that follows from the task's own waits; empty if it waits for an event. */
  public Optional<Place> ownTurn() {
    if (table() != Table.WAITING || hasOwnWait(Long.MAX_VALUE - 1)) {
      return Optional.empty();
    }
    long due = Math.max(since, Math.max(waits.overAt(), record.tries().notBefore()));
    due = Math.max(due, sleepsUntil());
    boolean startsLater = spec.notBefore() > record.submittedAt() + (due - since);
    if (startsLater && !(isHead() && hasInheritedRank())) {
      return Optional.of(place(line(Line.Timing.WALL), spec.notBefore()));
    } else if ((waits.isWoken() && due == waits.overAt())
        || (isHead() && hasInheritedRank() && due == since)) {
      long dueSince = startsLater ? since + spec.notBefore() - record.submittedAt() : due;
      return Optional.of(
          new Place(
              line(Line.Timing.WOKEN),
              new Position(rank(), record.order(), id(), dueSince, bytes())));
    }
    return Optional.of(place(line(due == since ? Line.Timing.AT_ONCE : Line.Timing.STEADY), due));
  }

  private Line line(Line.Timing timing) {
    boolean byHash = Requirement.wayOf(spec.requirement()) == Requirement.Way.HASH;
    int shard = byHash ? HashPlacement.shardOf(id()) : 0;
    return new Line(Line.Purpose.WORKER, requirement(), spec.priority(), shard, timing);
  }

  /** Returns the task's places in the lines. {@code Limits} adds those that need a permit. */
  public List<Place> places() {
    if (!record.isOpen()
        || (record.isHeld() && spec.deadline() == Long.MAX_VALUE && !isAbandoned())) {
      return List.of();
    } else if (isProxy()) {
      boolean isDue =
          seat.stage() == Seat.Stage.RETURNED
              || (isAbandoned() && seat.stage() != Seat.Stage.STOPPING);
      return isDue ? List.of(place(Line.CHORES, 0)) : List.of();
    }
    List<Place> places = new ArrayList<>(2);
    if (spec.limit().isEmpty() || permit.isHeld() || permit.isShelved()) {
      turn().ifPresent(places::add);
    }
    if (spec.deadline() != Long.MAX_VALUE && record.stop().isEmpty()) {
      places.add(place(Line.DEADLINES, Math.max(0, spec.deadline())));
    }
    if (!spec.queueing().isEmpty() && !record.isHeld()) {
      revisit().ifPresent(places::add);
    }
    if (waits.failed().isPresent() || isAbandoned() || hasPassed()) {
      places.add(place(Line.CHORES, 0));
    } else if (!waits.unfit().workers().isEmpty() && !record.isHeld() && !permit.isHeld()) {
      places.add(place(Line.CHORES, waits.unfit().until()));
    } else if (permit.isHeld() && !record.isHeld()) {
      places.add(place(Line.CHORES, permit.at() + UNUSED_PERMIT_MILLIS));
    }
    return places;
  }

  /** Returns when a waiting task needs {@link Change.Revisit}. */
  private Optional<Place> revisit() {
    if (seat.stage() == Seat.Stage.QUEUED) {
      return keyWaitEnd().map(it -> place(Line.REVISITS, it));
    } else if (seat.heldPermits() > 0) {
      return Optional.of(place(Line.REVISITS, seat.reordersAt()));
    }
    boolean isEarly =
        lacksKey() ? !hasPassed() : needsRound() && seat.round() == 0 && !isBehindInLane();
    return ownTurn()
        .filter(any -> isEarly)
        .map(it ->
            place(
                it.line().timing() == Line.Timing.WALL
                    ? Line.REVISITS.with(Line.Timing.WALL)
                    : Line.REVISITS,
                it.position().due()));
  }

  /** Returns when a queued task gives up, because it may be part of a deadlock. */
  public Optional<Long> keyWaitEnd() {
    return spec.serial()
        .filter(it -> !it.heldKeys().isEmpty() && record.award().isEmpty() && seat.joinedAt() != 0)
        .map(it -> seat.joinedAt() + it.waitMillis());
  }

  private Place place(Line line, long due) {
    return new Place(line, new Position(due, record.order(), id(), rank(), bytes()));
  }
}
