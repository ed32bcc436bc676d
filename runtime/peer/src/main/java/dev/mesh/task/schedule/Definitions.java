package dev.mesh.task.schedule;

import dev.mesh.task.schedule.ScheduleStatus.Outcome;
import dev.mesh.task.schedule.rules.Definition;
import dev.mesh.task.schedule.rules.Run;
import dev.mesh.task.schedule.service.Job;
import dev.mesh.task.schedule.service.Overview;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;

/**
 * Translates between the types of the API and those of the rules. A task's deadline is relative to
 * the clock of this machine, because the application has computed it with that clock.
 */
final class Definitions {
  private Definitions() {}

  static Definition of(Schedule schedule) {
    return new Definition(
        schedule.when(),
        schedule.zone().getId(),
        Definition.Missed.valueOf(schedule.missed().name()),
        schedule.overlap() == Schedule.Overlap.SKIP,
        Job.of(schedule.task(), Instant.now()).encode());
  }

  static ScheduleStatus statusOf(Overview found) {
    Definition definition = found.definition();
    Schedule schedule =
        new Schedule(
            found.name(),
            definition.when(),
            ZoneId.of(definition.zone()),
            Job.decode(definition.job()).task(found.name(), Instant.now()),
            Schedule.Missed.valueOf(definition.missed().name()),
            definition.skipsOverlap() ? Schedule.Overlap.SKIP : Schedule.Overlap.ALLOW);
    return new ScheduleStatus(
        schedule,
        found.paused(),
        found.nextTime().filter(next -> !found.paused()),
        found.runs().stream()
            .map(run ->
                runOf(
                    found.name(),
                    run.outcome() == Run.Outcome.PENDING
                        ? run.withKey(schedule.task().metadata().turns().key())
                        : run))
            .toList());
  }

  private static ScheduleStatus.Run runOf(String name, Run run) {
    Outcome outcome = Outcome.valueOf(run.outcome().name());
    boolean hasTask = outcome == Outcome.PENDING || outcome == Outcome.SUBMITTED;
    return new ScheduleStatus.Run(
        Instant.ofEpochMilli(run.time()),
        outcome,
        hasTask ? Optional.of(run.taskId(name)) : Optional.empty(),
        Optional.of(run.error()).filter(error -> !error.isEmpty()));
  }
}
