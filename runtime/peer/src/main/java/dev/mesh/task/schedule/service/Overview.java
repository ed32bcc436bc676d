package dev.mesh.task.schedule.service;

import dev.mesh.task.schedule.rules.Definition;
import dev.mesh.task.schedule.rules.Entry;
import dev.mesh.task.schedule.rules.Run;
import dev.mesh.task.schedule.rules.Times;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A schedule as its shard reports it.
 *
 * @param nextMillis the next scheduled time, or {@link Times#NEVER}
 * @param runs newest first
 */
public record Overview(
    String name, Definition definition, boolean paused, long nextMillis, List<Run> runs) {

  static Overview of(Entry entry, long now) {
    return new Overview(
        entry.name(), entry.definition(), entry.paused(), entry.nextAfter(now), entry.runs());
  }

  public Optional<Instant> nextTime() {
    return Optional.of(nextMillis).filter(it -> it != Times.NEVER).map(Instant::ofEpochMilli);
  }
}
