package dev.mesh.groups;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.machine.RuleFaultException;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import java.util.Optional;
import org.apache.pekko.actor.ActorInitializationException;

/** Finds out from an exception why a replica has stopped. */
final class ReplicaFailures {
  private ReplicaFailures() {}

  static ReplicaStop stopFor(Throwable failure) {
    // Pekko wraps what an actor throws while it starts.
    Throwable thrown =
        failure instanceof ActorInitializationException ? failure.getCause() : failure;
    Optional<OutOfMemoryError> memory = Failures.find(thrown, OutOfMemoryError.class);
    if (memory.isPresent()) {
      return ReplicaStop.of(Cause.MEMORY, memory.get().toString());
    } else if (thrown instanceof SnapshotTransfers.NoRoomException) {
      return ReplicaStop.of(Cause.NO_ROOM, thrown.getMessage());
    } else if (thrown instanceof RuleFaultException fault) {
      Optional<TaskFaultException> ofLedger = Failures.find(fault, TaskFaultException.class);
      Throwable error = ofLedger.map(Throwable::getCause).orElse(fault.getCause());
      return ReplicaStop.fault(
          error.toString(), fault.index(), ofLedger.flatMap(TaskFaultException::task));
    }
    Cause cause =
        thrown instanceof UnreadableCommandException ? Cause.UNREADABLE_ENTRY : Cause.DAMAGE;
    return ReplicaStop.of(cause, String.valueOf(thrown.getMessage()));
  }
}
