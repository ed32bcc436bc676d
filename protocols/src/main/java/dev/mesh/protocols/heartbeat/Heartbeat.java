package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.List;

/** The messages between failure detectors. Each carries the incarnation of its sender. */
public sealed interface Heartbeat {
  /** The maximum number of health updates in one message. */
  int MAX_UPDATES = 8;

  /** The maximum number of link reports in one message. */
  int MAX_LINKS = 8;

  PeerId from();

  Incarnation incarnation();

  /** Returns the health updates that travel with this message, at most {@value #MAX_UPDATES}. */
  default List<HealthUpdate> updates() {
    return List.of();
  }

  /** Returns the link reports that travel with this message, at most {@value #MAX_LINKS}. */
  default List<LinkReport> links() {
    return List.of();
  }

  /**
   * Asks for a {@link Pong}.
   *
   * @param sentAt the time of sending, in nanoseconds of the sender's clock; the answer echoes this
   *     value
   */
  record Ping(
      PeerId from,
      Incarnation incarnation,
      long sentAt,
      List<HealthUpdate> updates,
      List<LinkReport> links)
      implements Heartbeat {
    public Ping {
      updates = List.copyOf(updates);
      links = List.copyOf(links);
    }
  }

  /**
   * Answers a {@link Ping}.
   *
   * @param pingSentAt {@link Ping#sentAt} of that ping
   */
  record Pong(
      PeerId from,
      Incarnation incarnation,
      long pingSentAt,
      List<HealthUpdate> updates,
      List<LinkReport> links)
      implements Heartbeat {
    public Pong {
      updates = List.copyOf(updates);
      links = List.copyOf(links);
    }
  }

  /** Asks another observer whether it also finds {@code suspect} silent. */
  record AskConfirmation(
      PeerId from, Incarnation incarnation, PeerId suspect, Incarnation suspectIncarnation)
      implements Heartbeat {}

  /**
   * Answers {@link AskConfirmation}.
   *
   * @param silent whether the sender finds the suspect silent
   */
  record Confirmation(
      PeerId from,
      Incarnation incarnation,
      PeerId suspect,
      Incarnation suspectIncarnation,
      boolean silent)
      implements Heartbeat {}
}
