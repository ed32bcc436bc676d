package dev.mesh.peer;

import dev.mesh.events.MeshEvents;
import org.apache.pekko.actor.setup.Setup;

/**
 * Gives an actor system the event log of its process. The log survives when the actor system is
 * replaced. Only the actor systems of launched peers have this setup.
 */
public final class EventsSetup extends Setup {
  private final MeshEvents events;

  public EventsSetup(MeshEvents events) {
    this.events = events;
  }

  public MeshEvents events() {
    return events;
  }
}
