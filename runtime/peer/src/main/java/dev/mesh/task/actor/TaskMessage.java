package dev.mesh.task.actor;

import dev.mesh.protocols.PeerId;
import org.apache.pekko.actor.DeadLetterSuppression;

/** A message to one of the task actors of this peer. It never leaves the JVM. */
interface TaskMessage extends DeadLetterSuppression {
  /** A frame from a task actor of this peer or of another one. */
  record Received(PeerId sender, int ledger, TaskFrame frame) implements TaskMessage {}

  /** Asks an actor to drop old data. Comes every few seconds, also while the actor is idle. */
  enum Tidy implements TaskMessage {
    NOW
  }
}
