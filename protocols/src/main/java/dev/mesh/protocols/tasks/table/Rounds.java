package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Tenant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The weighted rounds between the tenants of a fair {@link Line}. A task gets its round when it is
 * among the first of its lane, or without a lane when it is due, and the line is sorted by round. A
 * round takes as many of a tenant's tasks as its weight.
 *
 * <p>The rounds of one tenant are two numbers apart, and a newcomer gets the number after the
 * line's present one. So a newcomer waits for at most one round of each other tenant. It does not
 * get the present number, because a stream of newcomers would then keep the line from moving on.
 */
public final class Rounds {

  /**
   * The row of a line, which goes with its last task.
   *
   * @param round the highest round that has had an award
   * @param beganAt when that round began, by the steady clock
   */
  private record Present(long round, long beganAt, long tasks) {
    static Optional<Present> read(BufferedRows rows, Key key) {
      return rows.get(key)
          .map(BinaryReader::new)
          .map(in -> new Present(in.i64(), in.i64(), in.i64()));
    }
  }

  /**
   * The row of a tenant in a line, which goes with its last task.
   *
   * @param used how many of the tenant's tasks have got that round
   * @param rank the rank of the task that has got it last, if that task has a lane; otherwise 0
   */
  private record Last(long round, long used, long tasks, long rank) {
    static Optional<Last> read(BufferedRows rows, Key key) {
      return rows.get(key)
          .map(BinaryReader::new)
          .map(in -> new Last(in.i64(), in.i64(), in.i64(), in.hasMore() ? in.i64() : 0));
    }
  }

  /** With more rounds than this in its other lanes, a tenant's best task may go ahead of these. */
  private static final int MANY_ROUNDS = 32;

  private final BufferedRows rows;
  private final CurrentEntry entry;

  public Rounds(BufferedRows rows, CurrentEntry entry) {
    this.rows = rows;
    this.entry = entry;
  }

  public static Key keyOf(Line line) {
    return Table.ROUNDS.key().plus(line.toBytes());
  }

  public static Key keyOf(Line line, String tenant) {
    return Table.TENANT_ROUNDS.key().plus(line.toBytes()).endingIn(tenant);
  }

  /**
   * Against other lines, a fair line ranks by when its round began, and not by the age of a flood.
   */
  public static Place ranked(BufferedRows rows, Place place) {
    if (!place.line().isFair()) {
      return place;
    }
    Position it = place.position();
    long beganAt = Present.read(rows, keyOf(place.line())).map(Present::beganAt).orElse(0L);
    return new Place(
        place.line(),
        new Position(it.due(), it.order(), it.id(), Math.max(it.since(), beganAt), it.bytes()));
  }

  /**
   * Follows a change of a task without a lane, and returns it with its round. An award moves the
   * line on, unless the awarded task has lost its round.
   */
  public TaskRow update(Optional<TaskRow> before, TaskRow after) {
    if (after.spec().tenant().isEmpty() || after.seat().lane().stage() != LaneSeat.Stage.NONE) {
      return after;
    }
    Tenant tenant = after.spec().tenant().get();
    Optional<Line> was = before.flatMap(TaskRow::turnForPermits).map(Place::line);
    Optional<Line> is =
        after
            .turnForRound()
            .filter(it -> it.isDue(entry.stamp()))
            .map(it -> it.line().with(Line.Timing.FAIR));
    if (was.equals(is)) {
      return after;
    }
    was.ifPresent(line -> leave(line, tenant, after.record().isHeld() ? after.seat().round() : 0));
    return after.with(after.seat().inRound(is.map(line -> join(line, tenant, 0, 0)).orElse(0L)));
  }

  /**
   * Counts a task in, and returns its round.
   *
   * @param starts a number that grows with each start from the line. A line that was empty begins
   *     with a higher round than before, so that the leader sees that its last round is over
   * @param rank the rank of the task in its lane; 0 without a lane
   */
  public long join(Line line, Tenant tenant, long starts, long rank) {
    long first = entry.has(Behaviour.LANES) ? 2 * starts : 0;
    Present present = Present.read(rows, keyOf(line)).orElse(new Present(first, entry.steady(), 0));
    Key key = keyOf(line, tenant.name());
    Optional<Last> last = Last.read(rows, key);
    boolean hasRoom =
        last.filter(it -> it.used() < tenant.weight() && it.round() >= present.round()).isPresent();
    long round =
        hasRoom
            ? last.get().round()
            : Math.max(last.map(it -> it.round() + 2).orElse(0L), present.round() + 1);
    write(
        key,
        last.isPresent(),
        round,
        hasRoom ? last.get().used() + 1 : 1,
        last.map(Last::tasks).orElse(0L) + 1,
        rank);
    write(
        keyOf(line),
        present.tasks() > 0,
        present.round(),
        present.beganAt(),
        present.tasks() + 1,
        0);
    return round;
  }

  /** Returns the name under which the tasks of a tenant count that go ahead of its other lanes. */
  public static Tenant aheadOf(Tenant tenant) {
    return new Tenant(tenant.name() + " ahead", tenant.weight());
  }

  /**
   * Returns whether a task would wait for many rounds of its tenant's other lanes, although it
   * ranks well before the task that has got the last of them.
   */
  public boolean mayGoAhead(Line line, Tenant tenant, long rank, int ownRounds) {
    return Last.read(rows, keyOf(line, tenant.name()))
        .filter(it ->
            it.tasks() - ownRounds > MANY_ROUNDS
                && rank < it.rank() - Place.MILLIS_PER_PRIORITY / 2)
        .isPresent();
  }

  /** Works like {@link #join} under {@link #aheadOf}. The tenant pays with a later round. */
  public long joinAhead(Line line, Tenant tenant, long starts) {
    join(line, tenant, starts, Last.read(rows, keyOf(line, tenant.name())).orElseThrow().rank());
    leave(line, tenant, 0);
    return join(line, aheadOf(tenant), starts, 0);
  }

  /**
   * Counts a task out.
   *
   * @param served the task's round if its turn has come; otherwise 0
   */
  public void leave(Line line, Tenant tenant, long served) {
    Present present = Present.read(rows, keyOf(line)).orElseThrow();
    Key key = keyOf(line, tenant.name());
    Last last = Last.read(rows, key).orElseThrow();
    write(key, true, last.round(), last.used(), last.tasks() - 1, last.rank());
    write(
        keyOf(line),
        true,
        Math.max(served, present.round()),
        served > present.round() ? entry.steady() : present.beganAt(),
        present.tasks() - 1,
        0);
  }

  /**
   * Counts a task out whose turn has not come. If its round is the tenant's last, that is free
   * again.
   */
  public void giveBack(Line line, Tenant tenant, long round) {
    Key key = keyOf(line, tenant.name());
    Last last = Last.read(rows, key).orElseThrow();
    if (last.round() == round) {
      boolean isEmpty = last.used() == 1;
      write(
          key,
          true,
          isEmpty ? round - 2 : round,
          isEmpty ? tenant.weight() : last.used() - 1,
          last.tasks(),
          last.rank());
    }
    leave(line, tenant, 0);
  }

  private void write(Key key, boolean exists, long round, long detail, long tasks, long rank) {
    if (exists) {
      rows.delete(key);
    }
    if (tasks > 0) {
      BinaryWriter out = new BinaryWriter(4 * Long.BYTES).i64(round).i64(detail).i64(tasks);
      rows.add(key, (rank == 0 ? out : out.i64(rank)).done());
    }
  }

  /** Returns the number of tasks in each row of a line or of a tenant. Reads the whole ledger. */
  public Map<Key, Long> counts() {
    Map<Key, Long> counts = new HashMap<>();
    rows.forEach(
        Table.ROUNDS.key(),
        (key, any) -> counts.put(key, Present.read(rows, key).orElseThrow().tasks()));
    rows.forEach(
        Table.TENANT_ROUNDS.key(),
        (key, any) -> counts.put(key, Last.read(rows, key).orElseThrow().tasks()));
    return counts;
  }
}
