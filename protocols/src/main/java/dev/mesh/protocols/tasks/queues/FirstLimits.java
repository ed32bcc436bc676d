package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Permit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The permits of a task with several limits, except for the last one, which {@link Limits} handles.
 * If its own ledger counts them all, the task takes them with its award. Otherwise it asks for them
 * one after the other, always by a ticket, and keeps each while it waits for the next. {@link
 * LimitOrder} chooses the way and the order.
 */
public final class FirstLimits {
  private final Limits limits;
  private final CurrentEntry entry;

  public FirstLimits(Limits limits, CurrentEntry entry) {
    this.limits = limits;
    this.entry = entry;
  }

  /** Follows a change of a task, and returns the changed task with its permits. */
  public TaskRow update(Optional<TaskRow> before, TaskRow after) {
    if (after.spec().queueing().firstLimits().isEmpty()) {
      return after;
    }
    boolean takesAtOnce = after.seat().lane().takesAtOnce();
    if (after.record().isHeld()) {
      return takesAtOnce && after.seat().permits().isEmpty()
          ? after.with(after.seat().with(after.firstLimits().stream().map(limits::take).toList()))
          : after;
    }
    Optional<Place> place = after.turnForPermits();
    TaskRow task = after;
    if (before.filter(it -> it.record().isHeld()).isPresent()) {
      task = released(task, limits.startOf(task.record()));
    } else if (!before
        .flatMap(TaskRow::turnForPermits)
        .map(FirstLimits::whenDue)
        .equals(place.map(FirstLimits::whenDue))) {
      task = released(task, OptionalLong.empty());
    } else if (task.seat().heldPermits() > 0 && task.seat().yieldsAt() <= entry.steady()) {
      task = released(task, OptionalLong.empty());
      place = place.map(this::behindOthers);
    }
    List<Permit> permits = task.seat().permits();
    if (place.isEmpty()
        || takesAtOnce
        || permits.size() > task.seat().heldPermits()
        || permits.size() == task.firstLimits().size()) {
      return task;
    }
    Permit next = limits.ask(task, task.firstLimits().get(permits.size()), place.get(), true);
    return task.with(task.seat().with(Stream.concat(permits.stream(), Stream.of(next)).toList()));
  }

  private static Place whenDue(Place place) {
    return new Place(place.line(), Position.FIRST.dueAt(place.position().due()));
  }

  /** A ticket in a fair line gets a new round anyway. */
  private Place behindOthers(Place place) {
    Position it = place.position();
    return new Place(
        place.line().isFair() ? place.line() : place.line().with(Line.Timing.STEADY),
        new Position(entry.steady(), it.order(), it.id(), entry.steady(), 0));
  }

  private TaskRow released(TaskRow task, OptionalLong startedAt) {
    List<Permit> permits = task.seat().permits();
    for (int i = 0; i < permits.size(); i++) {
      if (!permits.get(i).equals(Permit.USED)) {
        limits.release(task.firstLimits().get(i), permits.get(i), startedAt);
      }
    }
    return task.with(task.seat().with(List.of()));
  }

  /** Returns a task that has started, and so needs the permits of its rates no longer. */
  public TaskRow started(TaskRow task, long startedAt) {
    List<Permit> permits = new ArrayList<>(task.seat().permits());
    for (int i = 0; i < permits.size(); i++) {
      if (task.firstLimits().get(i).isRate()) {
        limits.release(
            task.firstLimits().get(i), permits.set(i, Permit.USED), OptionalLong.of(startedAt));
      }
    }
    TaskRow next = task.with(task.seat().with(List.copyOf(permits)));
    return next.limit().orElseThrow().isRate()
        ? limits.release(next, OptionalLong.of(startedAt))
        : next;
  }

  /** Returns a task with the permit of a ticket, if one of these requests has that number. */
  public TaskRow granted(TaskRow task, long ticket) {
    return task.with(
        task.seat()
            .with(
                task.seat().permits().stream()
                    .map(it -> it.ticket() == ticket ? it.granted(entry.steady()) : it)
                    .toList()));
  }
}
