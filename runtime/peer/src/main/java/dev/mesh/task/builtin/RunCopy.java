package dev.mesh.task.builtin;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.util.Base64;
import java.util.Optional;

/**
 * What a verified task remembers of one run, so that the ledger may drop that run. It is stored as
 * JSON in the task's steps.
 *
 * @param number from 1
 * @param status empty if the run was dropped before the task had seen its end
 * @param digest the SHA-256 of the result, if the run has completed
 * @param head the beginning of that result in base64, as the proof of a dissent
 */
record RunCopy(
    int number,
    Optional<TaskStatus> status,
    Optional<String> peer,
    Optional<String> digest,
    String head) {
  private static final int HEAD_BYTES = 1024;

  static RunCopy of(int number, TaskView run) {
    Bytes result = run.result().orElse(Bytes.EMPTY);
    byte[] head = result.slice(0, Math.min(result.length(), HEAD_BYTES)).toArray();
    return new RunCopy(
        number,
        Optional.of(run.status()),
        run.peer().map(PeerId::value),
        run.result().map(it -> Digests.hex(Digests.of(it))),
        Base64.getEncoder().encodeToString(head));
  }

  /** Returns a run that counts for nothing. Its peer may get another run. */
  static RunCopy lost(int number) {
    return new RunCopy(number, Optional.empty(), Optional.empty(), Optional.empty(), "");
  }

  boolean hasEnded() {
    return status.map(TaskStatus::terminal).orElse(true);
  }

  boolean wasLost() {
    return status.isEmpty();
  }

  Bytes proof() {
    return Bytes.wrap(Base64.getDecoder().decode(head));
  }
}
