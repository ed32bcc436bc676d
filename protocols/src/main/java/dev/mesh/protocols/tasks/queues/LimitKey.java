package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.PositionRows;
import dev.mesh.protocols.tasks.table.Rounds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;

/**
 * The permits of the rate or the cap of one {@link Limit} key (see {@link LimitKeys}), and the
 * tasks that need one. Those tasks wait in queues of the key, one for each {@link Line}. Only the
 * first tasks that could get a permit also stand in the ledger's lines, so a full limit costs the
 * leader nothing and blocks no other task. Times are by the steady clock.
 *
 * <p>At level 1, each queue shows its own first tasks. From level 2 on, the queues whose tasks the
 * same workers can run form a market, which shows its first tasks by {@link Place#BY_RANK}. So the
 * work of an entry does not grow with the number of priorities.
 */
public final class LimitKey {
  static final long NEVER = Long.MAX_VALUE;

  /** With more times than this, later ones are rounded up to this fraction of the window. */
  private static final int MAX_EXACT_TIMES = 64;

  /**
   * The tasks of one line that need a permit.
   *
   * @param floor no task is before this position
   */
  private record Queue(long tasks, Position floor) {}

  /** A task in a queue, with the number of permits that it allows. */
  private record Asker(Place place, int max) {}

  /** The number of permits that a waiting task allows, if an operator has overridden its own. */
  interface Maximum {
    int at(Place place);
  }

  private final BufferedRows rows;
  private final String name;
  private final Map<Line, Queue> queues = new LinkedHashMap<>();

  /** The permits of tasks that have started under a rate, by the time at which they are free. */
  private final NavigableMap<Long, Integer> timed = new TreeMap<>();

  /** The permits that tasks hold: under a rate until their start, otherwise while they run. */
  private int holders;

  /** Whether the places of tenants keep their rounds while they wait for a rate. */
  private boolean keepsRounds;

  /** The queues that a task has left since the key was read, so that their floors are no heads. */
  private final Set<Line> left = new LinkedHashSet<>();

  /** No task in the queues allows more permits. Only level 2 stores this. */
  private int greatestMax;

  /** The limit of the latest task that has asked for a permit. Only level 4 stores this. */
  private Optional<Limit> latest = Optional.empty();

  private Optional<Maximum> override = Optional.empty();

  /** The places in the ledger's lines. */
  private Set<Place> shown = Set.of();

  /** The row that says when this key is over; empty while tasks need or hold a permit. */
  private final Optional<Key> storedEnd;

  /** Reads the key's row. */
  public LimitKey(BufferedRows rows, String name) {
    this.rows = rows;
    this.name = name;
    rows.get(rowKey()).map(BinaryReader::new).ifPresent(this::readFrom);
    storedEnd = endKey();
  }

  /** Returns the name of a separate row. A space sorts before all characters of keys. */
  static String nameOf(String key, boolean isRate) {
    return key + (isRate ? " rate" : " cap");
  }

  /** Returns a text between the names of a key's rows and those of the next key. */
  static String nameBehind(String key) {
    return key + "!";
  }

  static String keyOf(String name) {
    int space = name.indexOf(' ');
    return space < 0 ? name : name.substring(0, space);
  }

  public String name() {
    return name;
  }

  Optional<Limit> latest() {
    return latest;
  }

  /** Returns whether a task holds or needs a permit. */
  boolean hasTasks() {
    return holders > 0 || !queues.isEmpty();
  }

  boolean hasStarts() {
    return !timed.isEmpty();
  }

  boolean isEmpty() {
    return !hasTasks() && !hasStarts();
  }

  private Key rowKey() {
    return Table.LIMITS.key().endingIn(name);
  }

  private Optional<Key> endKey() {
    return hasTasks() || !hasStarts()
        ? Optional.empty()
        : Optional.of(Table.LIMIT_ENDS.key().plus(timed.lastKey()).endingIn(name));
  }

  // ---- permits

  /** Returns from when on there is a permit, if so many others are taken first; 0 for at once. */
  long freeAt(int max, int others, long now) {
    long used = (long) holders + others;
    if (used >= max) {
      return NEVER;
    }
    for (Map.Entry<Long, Integer> last : timed.tailMap(now, false).descendingMap().entrySet()) {
      used += last.getValue();
      if (used >= max) {
        return last.getKey();
      }
    }
    return 0;
  }

  void take(Limit limit) {
    latest = queues.isEmpty() ? Optional.of(limit) : latest;
    holders++;
  }

  /** Takes a permit back. It counts for {@code freeInMillis} more. */
  void release(Limit limit, long freeInMillis, long now) {
    holders--;
    if (freeInMillis > 0) {
      long step = timed.size() < MAX_EXACT_TIMES ? 1 : 1 + limit.perMillis() / MAX_EXACT_TIMES;
      timed.merge((now + freeInMillis + step - 1) / step * step, 1, Integer::sum);
    }
  }

  /** Lets no earlier start count for longer than one period of a new rate. */
  void fitStartsTo(Limit limit, long now) {
    long end = now + limit.perMillis();
    while (limit.isRate() && timed.higherKey(end) != null) {
      timed.merge(end, timed.pollLastEntry().getValue(), Integer::sum);
    }
  }

  void moveStartsTo(LimitKey empty) {
    empty.timed.putAll(timed);
    timed.clear();
  }

  long used(long now) {
    return holders + timed.tailMap(now, false).values().stream().mapToLong(it -> it).sum();
  }

  public int holders() {
    return holders;
  }

  // ---- tasks

  void enter(Place place, Limit limit) {
    latest = Optional.of(limit);
    int max = limit.max();
    Position position = place.position();
    rows.add(of(place.line()).keyOf(position), PositionRows.valueOf(position).i32(max).done());
    greatestMax = queues.isEmpty() ? max : Math.max(greatestMax, max);
    Queue queue = queues.getOrDefault(place.line(), new Queue(0, position));
    Position floor = position.compareTo(queue.floor()) < 0 ? position : queue.floor();
    queues.put(place.line(), new Queue(queue.tasks() + 1, floor));
  }

  void leave(Place place) {
    left.add(place.line());
    rows.delete(of(place.line()).keyOf(place.position()));
    queues.computeIfPresent(
        place.line(), (line, it) -> it.tasks() == 1 ? null : new Queue(it.tasks() - 1, it.floor()));
  }

  public long tasks() {
    return queues.values().stream().mapToLong(Queue::tasks).sum();
  }

  Optional<Place> firstWaiting() {
    return queues.keySet().stream().findFirst().map(line -> read(line, 1).get(0).place());
  }

  public Set<Place> shown() {
    return shown;
  }

  private PositionRows of(Line line) {
    return new PositionRows(rows, Table.LIMITED.key().plus(name).plus(line.toBytes()));
  }

  /** Chooses the tasks that are {@link #shown}, and writes the key's row. */
  void save(CurrentEntry entry, int maxShown, Optional<Maximum> ofOperator) {
    override = ofOperator;
    Stamp now = entry.stamp();
    keepsRounds = entry.has(Behaviour.LANES);
    timed.headMap(now.steady(), true).clear();
    Set<Place> next = new LinkedHashSet<>();
    if (entry.has(Behaviour.SHELVED_PERMITS)) {
      showMarkets(now, maxShown, next);
    } else {
      queues.replaceAll((line, queue) -> show(line, queue, now, maxShown, next));
    }
    shown = next;
    storedEnd.ifPresent(rows::delete);
    endKey().ifPresent(key -> rows.add(key, Bytes.EMPTY));
    if (isEmpty()) {
      rows.delete(rowKey());
    } else {
      rows.put(rowKey(), toBytes(entry));
    }
  }

  /**
   * Adds the first tasks of a queue to {@code places}, and returns the queue with its new floor.
   */
  private Queue show(Line line, Queue queue, Stamp now, int maxShown, Set<Place> places) {
    List<Position> seen = new ArrayList<>();
    PositionRows tasks = of(line);
    tasks.scan(
        tasks.keyOf(queue.floor()),
        (position, rest) -> {
          long freeAt =
              freeAt(maxAt(new Place(line, position), rest.i32()), seen.size(), now.steady());
          seen.add(position);
          if (freeAt != NEVER) {
            places.add(delayed(new Place(line, position), freeAt, now));
          }
          return freeAt != NEVER && seen.size() < Math.min(maxShown, queue.tasks());
        });
    places.add(new Place(line, seen.get(0)).with(Line.Purpose.LIMIT));
    return new Queue(queue.tasks(), seen.get(0));
  }

  private void showMarkets(Stamp now, int maxShown, Set<Place> places) {
    for (Line line : left) {
      queues.computeIfPresent(
          line, (same, it) -> new Queue(it.tasks(), read(line, 1).get(0).place().position()));
    }
    Map<Line, List<Place>> markets = new LinkedHashMap<>();
    queues.forEach((line, queue) ->
        markets
            .computeIfAbsent(line.market(), any -> new ArrayList<>())
            .add(new Place(line, queue.floor())));
    boolean isFull = override.isEmpty() && holders >= greatestMax;
    for (List<Place> heads : markets.values()) {
      places.add(
          Collections.min(heads, Comparator.comparing(Place::position)).with(Line.Purpose.LIMIT));
      if (!isFull) {
        showMarket(heads, now, Math.max(2, maxShown / markets.size()), places);
      }
    }
  }

  /**
   * Adds the best due tasks of a market to {@code places}, and the task that is due next. When one
   * of them gets a permit, the key is saved again.
   */
  private void showMarket(List<Place> heads, Stamp now, int most, Set<Place> places) {
    PriorityQueue<Place> due = new PriorityQueue<>(Place.BY_RANK);
    List<Place> later = new ArrayList<>();
    heads.forEach(it -> (it.isDue(now) ? due : later).add(it));
    Map<Line, Deque<Asker>> read = new LinkedHashMap<>();
    for (int count = 0; count < most && !due.isEmpty(); count++) {
      int wanted = most - count + 1;
      Deque<Asker> queue =
          read.computeIfAbsent(due.remove().line(), line -> new ArrayDeque<>(read(line, wanted)));
      if (!show(queue.remove(), count, now, places)) {
        return;
      } else if (!queue.isEmpty()) {
        (queue.element().place().isDue(now) ? due : later).add(queue.element().place());
      }
    }
    later.stream()
        .min(Comparator.comparing(Place::position))
        .map(it ->
            read.containsKey(it.line()) ? read.get(it.line()).element() : read(it.line(), 1).get(0))
        .ifPresent(it -> show(it, 0, now, places));
  }

  /** Adds a task to {@code places} if there will be a permit for it, after so many others. */
  private boolean show(Asker task, int others, Stamp now, Set<Place> places) {
    long freeAt = freeAt(maxAt(task.place(), task.max()), others, now.steady());
    if (freeAt != NEVER) {
      places.add(delayed(Rounds.ranked(rows, task.place()), freeAt, now));
    }
    return freeAt != NEVER;
  }

  private int maxAt(Place place, int own) {
    return override.isPresent() ? override.get().at(place) : own;
  }

  /** Reads the first tasks of a queue. */
  private List<Asker> read(Line line, int limit) {
    Queue queue = queues.get(line);
    List<Asker> first = new ArrayList<>();
    PositionRows tasks = of(line);
    tasks.scan(
        tasks.keyOf(queue.floor()),
        (position, rest) ->
            first.add(new Asker(new Place(line, position), rest.i32()))
                && first.size() < Math.min(limit, queue.tasks()));
    return first;
  }

  /** Returns the place of a task that is due, but not before its permit is free. */
  private Place delayed(Place place, long freeAt, Stamp now) {
    long due = place.position().due();
    if (keepsRounds && place.line().isFair()) {
      Position it = place.position();
      return freeAt == 0
          ? place
          : new Place(
              place.line().with(Line.Timing.FAIR_LATER),
              new Position(freeAt, due, it.id(), it.since(), it.bytes()));
    }
    // A time by the wall clock cannot be compared with a wait until it has come.
    boolean waitsForPermit =
        place.line().timing() == Line.Timing.WALL ? freeAt > 0 && due <= now.wall() : freeAt > due;
    return waitsForPermit ? place.delayedUntil(freeAt) : place;
  }

  // ---- binary form

  private Bytes toBytes(CurrentEntry entry) {
    BinaryWriter out = new BinaryWriter(256).i32(holders);
    out.list(timed.entrySet(), (it, to) -> to.i64(it.getKey()).i32(it.getValue()));
    out.list(
        queues.entrySet(),
        (it, to) ->
            new Place(it.getKey(), it.getValue().floor()).writeTo(to.i64(it.getValue().tasks())));
    out.list(shown, Place::writeTo);
    if (entry.ledgerHas(Behaviour.SEPARATE_PERMITS)) {
      return out.i32(greatestMax).optional(latest, Limit::writeTo).done();
    }
    return (entry.has(Behaviour.SHELVED_PERMITS) ? out.i32(greatestMax) : out).done();
  }

  private void readFrom(BinaryReader in) {
    holders = in.i32();
    for (int left = in.count(); left > 0; left--) {
      timed.put(in.i64(), in.i32());
    }
    for (int left = in.count(); left > 0; left--) {
      long tasks = in.i64();
      Place floor = Place.readFrom(in);
      queues.put(floor.line(), new Queue(tasks, floor.position()));
    }
    shown = new LinkedHashSet<>(in.list(Place::readFrom));
    greatestMax = in.hasMore() ? in.i32() : Integer.MAX_VALUE;
    latest = in.hasMore() ? in.optional(Limit::readFrom) : Optional.empty();
  }
}
