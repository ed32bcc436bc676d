package dev.mesh.protocols.tasks.heads;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.Lines;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The heads of the ledger's lines with one {@link Line.Purpose}. */
public final class LineHeads {
  private final Lines rows;
  private final LedgerClock clock;
  private final Map<Bytes, Map<Line, LineHead>> byRequirement = new LinkedHashMap<>();

  /** The tasks that are skipped for now, with their places as far as they have come up. */
  private final Map<String, Set<Place>> withheld = new LinkedHashMap<>();

  private int lines;

  private final Turns turns = new Turns();
  private final BooleanSupplier isByTurns;

  LineHeads(Lines rows, LedgerClock clock, BooleanSupplier isByTurns) {
    this.isByTurns = isByTurns;
    this.rows = rows;
    this.clock = clock;
  }

  // ---- following the state

  void addStored(Line line) {
    open(line, true);
  }

  private LineHead open(Line line, boolean hasRows) {
    Line copy = Line.fromBytes(line.toBytes()); // the original would keep a log entry in the heap
    LineHead head = new LineHead(copy, rows, hasRows);
    byRequirement.computeIfAbsent(copy.requirement(), any -> new LinkedHashMap<>()).put(copy, head);
    lines++;
    return head;
  }

  private Optional<LineHead> find(Line line) {
    return Optional.ofNullable(byRequirement.getOrDefault(line.requirement(), Map.of()).get(line));
  }

  void add(Place place) {
    find(place.line()).orElseGet(() -> open(place.line(), false)).add(place.position());
  }

  void remove(Place place) {
    find(place.line()).ifPresent(head -> head.remove(place.position()));
    Set<Place> skipped = withheld.get(place.position().id());
    if (skipped != null) {
      skipped.remove(place);
    }
  }

  void trim() {
    byRequirement.values().forEach(heads -> heads.values().forEach(LineHead::trim));
    dropEmpty();
  }

  void dropEmpty() {
    byRequirement.values().forEach(heads -> heads.values().removeIf(it -> it.first().isEmpty()));
    byRequirement.values().removeIf(Map::isEmpty);
    lines = byRequirement.values().stream().mapToInt(Map::size).sum();
  }

  /** Returns the number of lines, with those that have become empty since {@link #dropEmpty}. */
  public int lines() {
    return lines;
  }

  public boolean hasLineFor(Bytes requirement) {
    return byRequirement.containsKey(requirement);
  }

  // ---- tasks with an uncommitted change

  /** Skips a task until {@link #release}. */
  public void withhold(String id) {
    withheld.computeIfAbsent(id, any -> new LinkedHashSet<>(2));
  }

  public boolean isWithheld(String id) {
    return withheld.containsKey(id);
  }

  public void release(String id) {
    Optional.ofNullable(withheld.remove(id)).ifPresent(places -> places.forEach(this::add));
  }

  // ---- due tasks

  /** Returns the head of each line with a wanted requirement, if that head is due. */
  public List<Place> due(Predicate<Bytes> isWanted) {
    return due(isWanted, 1);
  }

  /** Returns the first due places of each line with a wanted requirement. */
  public List<Place> due(Predicate<Bytes> isWanted, int limit) {
    List<Place> due = new ArrayList<>();
    byRequirement.forEach((requirement, heads) -> {
      if (isWanted.test(requirement)) {
        heads.values().forEach(head -> addDue(head, limit, due));
      }
    });
    return due;
  }

  private void addDue(LineHead head, int limit, List<Place> due) {
    Optional<Place> next = dueAfter(head, Position.FIRST);
    for (int left = limit; next.isPresent(); left--) {
      due.add(next.get());
      next = left > 1 ? dueAfter(head, next.get().position()) : Optional.empty();
    }
  }

  /** Returns the head of a line, if it is due. */
  Optional<Place> due(Line line) {
    return find(line).flatMap(head -> dueAfter(head, Position.FIRST));
  }

  public boolean hasDue(Bytes requirement, int shard) {
    for (LineHead head : byRequirement.getOrDefault(requirement, Map.of()).values()) {
      if (head.line().shard() == shard && dueAfter(head, Position.FIRST).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the time until the next head becomes due, in ms, or {@link Long#MAX_VALUE}. */
  long millisUntilDue() {
    Stamp now = clock.stamp();
    long least = Long.MAX_VALUE;
    for (Map<Line, LineHead> heads : byRequirement.values()) {
      for (LineHead head : heads.values()) {
        Optional<Place> first = placeAfter(head, Position.FIRST);
        if (first.isPresent() && !first.get().isDue(now)) {
          least = Math.min(least, first.get().position().due() - head.line().time(now));
        }
      }
    }
    return least;
  }

  private Optional<Place> dueAfter(LineHead head, Position previous) {
    return placeAfter(head, previous).filter(it -> it.isDue(clock.stamp())).map(rows::ranked);
  }

  /** Returns the next place of a line whose task is not withheld. */
  private Optional<Place> placeAfter(LineHead head, Position previous) {
    Optional<Position> next = head.after(previous);
    while (next.isPresent() && isWithheld(next.get().id())) {
      withheld.get(next.get().id()).add(new Place(head.line(), next.get()));
      head.remove(next.get());
      next = head.after(previous);
    }
    return next.map(it -> new Place(head.line(), it));
  }

  /** Returns the one of these heads that is served first. */
  public Optional<Place> firstOf(Collection<Place> heads) {
    return turns.new Contest(heads, isByTurns.getAsBoolean()).takeFirst();
  }

  /**
   * Counts the start of a task, and returns the action that takes it back if the state refuses it.
   */
  public Runnable countStart(String id) {
    return turns.start(id);
  }

  /**
   * Offers due tasks in the order of their rank and their {@link Turns}.
   *
   * @param take withholds the task and returns true, or returns false to skip the rest of its line
   */
  public void serve(Predicate<Bytes> isWanted, Predicate<Place> take) {
    Turns.Contest heads = turns.new Contest(due(isWanted), isByTurns.getAsBoolean());
    for (Optional<Place> first = heads.takeFirst(); first.isPresent(); first = heads.takeFirst()) {
      if (take.test(first.get())) {
        due(first.get().line()).ifPresent(heads::add);
      }
    }
  }
}
