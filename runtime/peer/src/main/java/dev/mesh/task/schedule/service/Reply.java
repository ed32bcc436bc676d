package dev.mesh.task.schedule.service;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.task.TasksException;
import dev.mesh.task.schedule.rules.LateSchedule;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The answer to a {@link Call}. */
public sealed interface Reply extends WireMessage {

  /** The schedule after the call; for a removal, the schedule before it. */
  record Found(Optional<Overview> schedule) implements Reply {}

  /** Schedules in the order of their names, and whether more follow. */
  record Page(List<Overview> schedules, boolean more) implements Reply {

    /** Merges the pages of all shards. The result ends where a shard has more to tell. */
    static Page merge(List<Page> pages, int limit) {
      Optional<String> end =
          pages.stream()
              .filter(Page::more)
              .map(page -> page.schedules().get(page.schedules().size() - 1).name())
              .min(Comparator.naturalOrder());
      List<Overview> known =
          pages.stream()
              .flatMap(page -> page.schedules().stream())
              .filter(it -> end.isEmpty() || it.name().compareTo(end.get()) <= 0)
              .sorted(Comparator.comparing(Overview::name))
              .toList();
      return new Page(
          known.subList(0, Math.min(limit, known.size())), end.isPresent() || known.size() > limit);
    }
  }

  /**
   * The first of the late schedules, in the order of their names.
   *
   * @param count the number of all late schedules
   */
  record Late(List<LateSchedule> first, int count) implements Reply {

    static Late merge(List<Late> shards, int limit) {
      return new Late(
          shards.stream()
              .flatMap(shard -> shard.first().stream())
              .sorted(Comparator.comparing(LateSchedule::name))
              .limit(limit)
              .toList(),
          shards.stream().mapToInt(Late::count).sum());
    }
  }

  record Refused(TasksException.Code code, String message) implements Reply {}

  /** The shard cannot tell whether it is still in charge, and has changed nothing. */
  record TryAgain() implements Reply {}
}
