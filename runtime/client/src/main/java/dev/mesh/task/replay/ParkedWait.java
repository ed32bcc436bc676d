package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.transfer.RunRoom;
import java.util.Optional;

/** Keeps a run alive through a wait, if its worker offers a {@link Parking}. */
final class ParkedWait {
  private final RunParts parts;
  private final Parking parking;

  ParkedWait(RunParts parts, Parking parking) {
    this.parts = parts;
    this.parking = parking;
  }

  /** Stays in a wait until the task is awarded again. Returns false if the run must end. */
  boolean park(Bytes wait) throws InterruptedException {
    boolean isInManyUndos =
        parts.scopes.isInUndo() && parts.started.all().size() >= StartedCalls.MANY;
    if (!parking.isOffered(isInManyUndos) || parts.steps.hasThreads()) {
      return false;
    } else if (parts.unsent.hasChunksOutsideSteps() || !parts.threads.isOnHandlerThread()) {
      // The test kit also offers to keep the runs of other kinds.
      if (parts.rules.policy().filter(it -> it.kind().keepAlive() > 0).isPresent()) {
        parts.warnings.advise(
            parts.threads.isOnHandlerThread()
                ? "the run is not kept alive, because it emits outside steps; emit inside a step"
                : "the run is not kept alive, because it waits on another thread than its own; wait on the handler's thread");
      }
      return false;
    }
    RunOutput output = parts.report.ofWait(wait);
    parts.host.room().ifPresent(RunRoom::close);
    // The handler has the payload as bytes, and as its own objects.
    long payloadBytes =
        2L * (parts.task.payload().length() + LargeValue.lengthBehind(parts.task.payload()));
    Optional<RunInput> next = parking.park(output, parts.history.heapBytes() + payloadBytes);
    if (next.isPresent()) {
      parts.task = next.get();
      parts.end.checkGoesOn();
      parts.unsent.reopen(output.requests());
      parts.steps.tally.reset();
      parts.history.resume(parts.task.history());
      if (parts.rules.isExact() && parts.history.has(EntryKind.CANCEL)) {
        parts.notices.cancel();
      }
      parts.rules.policy().ifPresent(it -> it.announce(parts.task, parts.history, parts.unsent));
      parts.awaitRoom();
    }
    return next.isPresent();
  }
}
