package dev.mesh.task.schedule.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.replicated.InternalJournal;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.rules.SteadyClock;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The services of a peer that schedules use. All of them are thread-safe.
 *
 * @param oldMemory the namespace {@link OldSchedules#NAMESPACE}
 * @param readOnly returns the reason why this peer refuses writes now, if it does
 * @param maxPayload the largest payload of a task, in bytes
 */
public record Environment(
    Tasks tasks,
    Memory oldMemory,
    InternalJournal journal,
    Supplier<Optional<String>> readOnly,
    int maxPayload,
    InstantSource meshTime,
    SteadyClock steadyClock) {

  /** Room for Pekko's envelope, and for the small events that come with a definition. */
  private static final int ENVELOPE_BYTES = 2048;

  SteadyClock.Reading readClock() {
    return steadyClock.read(meshTime.millis(), MeshClock.monotonicMillis());
  }

  /** Returns the most bytes of events that one write to the journal can carry. */
  int maxEventBytes() {
    return journal.maxWriteBytes() - ENVELOPE_BYTES;
  }
}
