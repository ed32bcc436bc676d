package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.tasks.spec.Limit;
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
 * The task asks for them one after the other, always by a ticket, and keeps each while it waits for
 * the next. So only as many tasks as a narrow limit allows stand in the queue of a wide one.
 */
public final class FirstLimits {

  /** The permit of a rate, once the task has started. */
  private static final Permit USED = Permit.NONE.granted(0);

  private final Limits limits;
  private final CurrentEntry entry;

  public FirstLimits(Limits limits, CurrentEntry entry) {
    this.limits = limits;
    this.entry = entry;
  }

  private static List<Limit> limitsOf(TaskRow task) {
    return task.spec().queueing().firstLimits();
  }

  /** Follows a change of a task, and returns the changed task with its permits. */
  public TaskRow update(Optional<TaskRow> before, TaskRow after) {
    if (limitsOf(after).isEmpty() || after.record().isHeld()) {
      return after;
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
        || permits.size() > task.seat().heldPermits()
        || permits.size() == limitsOf(task).size()) {
      return task;
    }
    Permit next = limits.ask(task, limitsOf(task).get(permits.size()), place.get(), true);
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
      if (!permits.get(i).equals(USED)) {
        limits.releaseTicket(limitsOf(task).get(i), permits.get(i), startedAt);
      }
    }
    return task.with(task.seat().with(List.of()));
  }

  /** Returns a task that has started, and so needs the permits of its rates no longer. */
  public TaskRow started(TaskRow task, long startedAt) {
    List<Permit> permits = new ArrayList<>(task.seat().permits());
    for (int i = 0; i < permits.size(); i++) {
      if (limitsOf(task).get(i).isRate()) {
        limits.releaseTicket(
            limitsOf(task).get(i), permits.set(i, USED), OptionalLong.of(startedAt));
      }
    }
    return task.with(task.seat().with(List.copyOf(permits)));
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
