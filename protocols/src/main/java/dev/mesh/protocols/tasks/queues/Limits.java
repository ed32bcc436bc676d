package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Lines;
import dev.mesh.protocols.tasks.table.Rounds;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Permit;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The permits for {@link Limit}s. A task takes a permit with its award. It gives the permit back
 * when its run is over or, under a rate, {@link Limit#perMillis} after its handler has started.
 *
 * <p>One ledger counts the permits of a key ({@link LimitKey}). The task of another ledger asks for
 * a permit by a {@link Letter}, queues here as a ticket, and goes to a worker once it has the
 * permit. If it finds no worker for a while, it gives the permit back and asks again, from level 2
 * on behind the other tasks.
 */
public final class Limits {
  private static final Key LAST_TICKET = Table.COUNTERS.key().plus("tickets");

  /** A shelved task ranks as if it came a hundred years later. */
  private static final long SHELVED_MILLIS = Duration.ofDays(36_500).toMillis();

  /** The request of another ledger. Its id is in its place. */
  public record Ticket(
      int ledger,
      long number,
      String task,
      Limit limit,
      Place place,
      boolean isGranted,
      Letter.Asker asker) {
    Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(128).u8(ledger).i64(number).text(task);
      limit.writeTo(out);
      place.writeTo(out);
      out.flag(isGranted);
      if (!asker.equals(Letter.Asker.PLAIN)) {
        asker.writeTo(out);
      }
      return out.done();
    }

    public static Ticket fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      return new Ticket(
          in.u8(),
          in.i64(),
          in.text(),
          Limit.readFrom(in),
          Place.readFrom(in),
          in.flag(),
          in.hasMore() ? Letter.Asker.readFrom(in) : Letter.Asker.PLAIN);
    }
  }

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final Mail mail;
  private final Rounds rounds;
  private final LimitKeys keys;

  private long lastTicket;

  public Limits(
      BufferedRows rows,
      CurrentEntry entry,
      Lines lines,
      TaskStore tasks,
      Mail mail,
      int maxShown) {
    this.rows = rows;
    this.keys = new LimitKeys(rows, entry, lines, maxShown, this::limitAt);
    this.entry = entry;
    this.tasks = tasks;
    this.mail = mail;
    this.rounds = new Rounds(rows, entry);
    this.lastTicket = rows.get(LAST_TICKET).map(it -> new BinaryReader(it).i64()).orElse(0L);
  }

  public LimitKeys keys() {
    return keys;
  }

  private Limit limitAt(Place place) {
    String id = place.position().id();
    return place.line().purpose() == Line.Purpose.TICKET
        ? Ticket.fromBytes(rows.get(ticketKey(id)).orElseThrow()).limit()
        : tasks.findBrief(id).flatMap(TaskRow::limit).orElseThrow();
  }

  public boolean isCountedHere(Limit limit) {
    return entry.ledger().homeOf(limit) == entry.ledger().number();
  }

  /** Returns whether a task needs the permit of another ledger. */
  public boolean needsOtherLedger(TaskRow task) {
    return !task.limits().stream().allMatch(this::isCountedHere);
  }

  /**
   * Returns a limit that keeps a waiting task from its award, with the numbers in force. Changes
   * nothing.
   */
  public Optional<Limit> obstacleFor(TaskRow task, long now) {
    return obstacleFor(task, keys::read, now).map(keys::inForce);
  }

  /**
   * Works like {@link #obstacleFor(TaskRow, long)} within an entry, but returns the limit as the
   * task names it.
   */
  public Optional<Limit> obstacleFor(TaskRow task) {
    return obstacleFor(task, keys::use, entry.steady());
  }

  private Optional<Limit> obstacleFor(TaskRow task, Function<Limit, LimitKey> rowOf, long now) {
    if (task.limit().isEmpty() || task.permit().isHeld()) {
      return Optional.empty();
    }
    Predicate<Limit> isFull =
        it -> !isCountedHere(it) || rowOf.apply(it).freeAt(keys.inForce(it).max(), 0, now) != 0;
    Optional<Limit> last = task.limit().filter(isFull);
    return last.isEmpty() && task.seat().lane().takesAtOnce()
        ? task.firstLimits().stream().filter(isFull).findFirst()
        : last;
  }

  // ---- the tasks of this ledger

  /** Follows a change of a task, and returns the changed task with its permit. */
  public TaskRow update(Optional<TaskRow> before, TaskRow after) {
    if (after.limit().isEmpty()) {
      return after;
    }
    Limit limit = after.limit().get();
    boolean wasHeld = before.filter(it -> it.record().isHeld()).isPresent();
    Optional<Place> was = before.flatMap(TaskRow::turn);
    Optional<Place> is = after.turn();
    TaskRow task = after;
    if (task.permit().isHeld() && !task.record().isHeld() && (wasHeld || is.isEmpty())) {
      task = release(task, wasHeld ? startOf(task.record()) : OptionalLong.empty());
    }
    if (!isCountedHere(limit)) {
      return ask(task, limit, !was.equals(is), is);
    } else if (!was.equals(is)) {
      was.ifPresent(keys.use(limit)::leave);
      is.ifPresent(place -> keys.use(limit).enter(place, limit));
    }
    if (task.record().isHeld()
        && !wasHeld
        && (entry.has(Behaviour.COUNTED_RATES) || !limit.isRate())) {
      return task.with(take(limit));
    }
    return task;
  }

  /** Takes a permit that this ledger counts. */
  Permit take(Limit limit) {
    keys.use(limit).take(limit);
    return Permit.NONE.granted(entry.steady());
  }

  /** Returns the latest wall time at which a run that is over can have started, if it did. */
  OptionalLong startOf(TaskRecord task) {
    boolean isReturned =
        task.isOpen() && task.award().orElseThrow().state() == Award.State.RETURNED;
    long startedAt = task.end().map(End::startedAt).filter(at -> at > 0).orElse(entry.wall());
    return isReturned ? OptionalLong.empty() : OptionalLong.of(startedAt);
  }

  /**
   * Takes the permit from a task.
   *
   * @param startedAt when its handler started, by the wall clock; empty if it did not
   */
  public TaskRow release(TaskRow task, OptionalLong startedAt) {
    release(task.limit().orElseThrow(), task.permit(), startedAt);
    return task.with(Permit.NONE);
  }

  /** Gives a permit back, or withdraws the request for one. */
  void release(Limit limit, Permit permit, OptionalLong startedAt) {
    long freeIn = freeIn(limit, permit, startedAt);
    if (permit.ticket() == 0) {
      takeBack(limit, freeIn);
    } else {
      mail.send(entry.ledger().homeOf(limit), new Letter.Release(permit.ticket(), freeIn));
    }
  }

  /** Takes a permit back, and converts its {@link #freeIn} to the period that is in force. */
  private void takeBack(Limit named, long freeInMillis) {
    Limit limit = keys.inForce(named);
    long longerBy = freeInMillis == 0 ? 0 : limit.perMillis() - named.perMillis();
    keys.use(named).release(limit, freeInMillis + longerBy, entry.steady());
  }

  /**
   * Returns how long a permit still counts, by the task's own period. For a rate, 0 means that the
   * task has not started.
   */
  private long freeIn(Limit limit, Permit permit, OptionalLong startedAt) {
    if (startedAt.isEmpty()) {
      return 0;
    }
    long longestAgo = entry.steady() - permit.at();
    long ago = entry.wall() - startedAt.getAsLong();
    long left = limit.perMillis() - Math.max(0, Math.min(ago, longestAgo));
    return left == 0 && limit.isRate() && entry.has(Behaviour.LIMIT_OVERRIDES) ? 1 : left;
  }

  /** Keeps a task's request to another ledger in step with the task's place. */
  private TaskRow ask(TaskRow task, Limit limit, boolean hasMoved, Optional<Place> place) {
    boolean isAsking = task.permit().ticket() != 0 && !task.permit().isHeld();
    TaskRow current = isAsking && hasMoved ? release(task, OptionalLong.empty()) : task;
    if (current.permit().ticket() != 0 || place.isEmpty()) {
      return current;
    }
    return current.with(ask(current, limit, place.get(), false));
  }

  /** Sends a request for a permit. */
  Permit ask(TaskRow task, Limit limit, Place place, boolean needsMore) {
    Letter.Asker asker =
        new Letter.Asker(task.spec().tenant().filter(any -> place.line().isFair()), needsMore);
    mail.send(
        entry.ledger().homeOf(limit),
        new Letter.Ask(++lastTicket, limit, place, entry.steady(), asker));
    return new Permit(lastTicket, false, 0, false);
  }

  /**
   * Returns a waiting task without its unused permit. The task keeps its rank among the workers.
   */
  public TaskRow yielded(TaskRow task, boolean isShelved) {
    TaskRow released = release(task, OptionalLong.empty());
    long now = entry.steady();
    if (!entry.has(Behaviour.SHELVED_PERMITS)) {
      return released.with(task.waits().overAt(now));
    }
    Line line = task.turn().orElseThrow().line();
    int priority = isShelved ? Line.SHELVED_PRIORITY : Math.min(0, line.priority());
    Place last =
        new Place(
            new Line(
                line.purpose(), line.requirement(), priority, line.shard(), Line.Timing.STEADY),
            new Position(
                now, task.record().order(), task.id(), isShelved ? now + SHELVED_MILLIS : now, 0));
    long ticket = ask(task, task.limit().orElseThrow(), last, false).ticket();
    return released.with(new Permit(ticket, false, 0, isShelved));
  }

  // ---- the tickets of other ledgers

  private static String ticketId(int ledger, long number) {
    return ledger + "/" + number;
  }

  private static Key ticketKey(String id) {
    return Table.TICKETS.key().endingIn(id);
  }

  public void receive(int from, Letter.Ask ask) {
    Position there = ask.place().position();
    Line line = ask.place().line().with(Line.Purpose.TICKET);
    long shift = entry.steady() - ask.steadyNow();
    // The rounds of two ledgers cannot be compared, so a ticket gets a round of this ledger.
    long due =
        ask.asker()
            .tenant()
            .map(it -> rounds.join(line, it, ask.ticket(), 0))
            .orElse(Math.max(0, there.due() + (line.timing() == Line.Timing.WALL ? 0 : shift)));
    String id = ticketId(from, ask.ticket());
    Place here = new Place(line, new Position(due, there.order(), id, there.since() + shift, 0));
    rows.add(
        ticketKey(id),
        new Ticket(from, ask.ticket(), there.id(), ask.limit(), here, false, ask.asker())
            .toBytes());
    keys.use(ask.limit()).enter(here, ask.limit());
  }

  /** Returns the tasks of this ledger that stand in the lines for the same permits as a ticket. */
  public List<Place> rivalsOf(String ticket) {
    return rows.get(ticketKey(ticket)).map(Ticket::fromBytes).stream()
        .flatMap(it -> keys.read(it.limit()).shown().stream())
        .filter(it -> it.line().purpose() == Line.Purpose.WORKER)
        .toList();
  }

  /** Returns whether the task of a ticket needs further permits after that one. */
  public boolean needsMore(String ticket) {
    return rows.get(ticketKey(ticket))
        .filter(it -> Ticket.fromBytes(it).asker().needsMore())
        .isPresent();
  }

  public Verdict grant(String id) {
    Optional<Ticket> found =
        rows.get(ticketKey(id)).map(Ticket::fromBytes).filter(it -> !it.isGranted());
    if (found.isEmpty()) {
      return Verdict.STALE;
    }
    Ticket it = found.get();
    LimitKey key = keys.use(it.limit());
    if (key.freeAt(keys.inForce(it.limit()).max(), 0, entry.steady()) != 0) {
      return Verdict.TOO_MANY;
    }
    leave(it, it.place().position().due());
    key.take(it.limit());
    rows.delete(ticketKey(id));
    rows.add(
        ticketKey(id),
        new Ticket(it.ledger(), it.number(), it.task(), it.limit(), it.place(), true, it.asker())
            .toBytes());
    mail.send(it.ledger(), new Letter.Grant(it.number(), it.task()));
    return Verdict.DONE;
  }

  public void receive(int from, Letter.Release release) {
    Key row = ticketKey(ticketId(from, release.ticket()));
    Ticket it = Ticket.fromBytes(rows.get(row).orElseThrow());
    rows.delete(row);
    if (it.isGranted()) {
      takeBack(it.limit(), release.freeInMillis());
    } else {
      leave(it, 0);
    }
  }

  private void leave(Ticket ticket, long servedRound) {
    keys.use(ticket.limit()).leave(ticket.place());
    ticket.asker().tenant().ifPresent(it -> rounds.leave(ticket.place().line(), it, servedRound));
  }

  // ---- keeping the rows

  /** Writes the keys that the entry has used. */
  public void endEntry() {
    keys.endEntry();
  }

  /** Returns the first rows that mark a key as over. */
  public List<Row> over(long now, int limit) {
    return rows.first(Table.LIMIT_ENDS.key(), Table.LIMIT_ENDS.key().plus(now + 1), limit);
  }

  public void sweep(int limit) {
    over(entry.steady(), limit)
        .forEach(end -> keys.useRow(end.key().endingAfter(Table.LIMIT_ENDS.key(), 1)));
  }

  public void store() {
    rows.put(LAST_TICKET, new BinaryWriter(Long.BYTES).i64(lastTicket).done());
  }
}
