package dev.mesh.task.schedule.service;

import dev.mesh.task.TasksException;
import dev.mesh.task.schedule.rules.Changes;
import dev.mesh.task.schedule.rules.Entry;
import dev.mesh.task.schedule.rules.Event;
import dev.mesh.task.schedule.rules.LateSchedule;
import dev.mesh.task.schedule.rules.ScheduleTable;
import dev.mesh.task.schedule.rules.SteadyClock.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Translates a {@link Call} into the events that it causes, and its {@link Reply}. */
final class Answers {
  /** The size at which a shard's page ends. A page has at least one schedule. */
  private static final int PAGE_BYTES = 192 * 1024;

  /** The events of a call. Ask for the reply after they are applied. */
  record Answer(List<Event> events, Supplier<Reply> reply) {}

  private Answers() {}

  static Answer to(Call call, ScheduleTable table, Reading clock) {
    try {
      return accept(call, table, clock);
    } catch (TasksException e) {
      return new Answer(List.of(), () -> new Reply.Refused(e.code(), e.getMessage()));
    }
  }

  private static Answer accept(Call call, ScheduleTable table, Reading clock) {
    long now = clock.now();
    return switch (call) {
      case Call.Put it ->
          new Answer(
              Changes.put(table, it.name(), it.definition(), clock),
              () -> found(table, it.name(), now));
      case Call.PutPaused it ->
          new Answer(
              Changes.putPaused(table, it.name(), it.definition(), clock),
              () -> found(table, it.name(), now));
      case Call.Remove it -> {
        Reply before = found(table, it.name(), now);
        yield new Answer(Changes.remove(table, it.name()), () -> before);
      }
      case Call.Pause it ->
          new Answer(
              Changes.pause(table, it.name(), it.paused(), now),
              () -> found(table, it.name(), now));
      case Call.RunNow it ->
          new Answer(
              Changes.runNow(table, it.name(), it.run()), () -> found(table, it.name(), now));
      case Call.Read it -> new Answer(List.of(), () -> found(table, it.name(), now));
      case Call.ReadLate it -> new Answer(List.of(), () -> late(table, it.limit(), now));
      case Call.ReadPage it -> new Answer(List.of(), () -> page(table, it, now));
    };
  }

  private static Reply found(ScheduleTable table, String name, long now) {
    return new Reply.Found(table.find(name).map(entry -> Overview.of(entry, now)));
  }

  private static Reply late(ScheduleTable table, int limit, long now) {
    List<LateSchedule> all =
        table.after("").stream()
            .map(it -> LateSchedule.of(it, now))
            .flatMap(Optional::stream)
            .toList();
    return new Reply.Late(List.copyOf(all.subList(0, Math.min(limit, all.size()))), all.size());
  }

  private static Reply page(ScheduleTable table, Call.ReadPage call, long now) {
    List<Overview> page = new ArrayList<>();
    int bytes = 0;
    for (Entry entry : table.after(call.after())) {
      bytes += entry.size();
      if (page.size() == call.limit() || (bytes > PAGE_BYTES && !page.isEmpty())) {
        return new Reply.Page(page, true);
      }
      page.add(Overview.of(entry, now));
    }
    return new Reply.Page(page, false);
  }
}
