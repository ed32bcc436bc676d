package dev.mesh.events;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * An event that a peer has noticed.
 *
 * @param id a number that grows with each event of a peer, even across restarts
 * @param time when the event was noticed, by the local clock
 * @param at the peer that noticed the event
 */
public record MeshEvent(long id, Instant time, PeerId at, What what) implements PeerEvent {

  /** The kind of event, with its details. */
  public sealed interface What {
    /** Describes the event in words, without its time. */
    String text();
  }

  /** A peer is alive: for the first time, after a restart, or after a suspicion. */
  public record PeerAlive(PeerId peer) implements What {
    @Override
    public String text() {
      return peer + " is alive";
    }
  }

  /**
   * A peer does not answer the peer {@code by}, which asks other peers to confirm the suspicion.
   *
   * @param silent how long the suspect has not answered the peer that recorded the event; empty if
   *     that peer does not ping the suspect
   */
  public record PeerSuspected(PeerId peer, PeerId by, Optional<Duration> silent) implements What {
    @Override
    public String text() {
      return by
          + " suspects "
          + peer
          + silent.map(time -> ", silent here for " + time.toMillis() + " ms").orElse("");
    }
  }

  /**
   * A peer has failed.
   *
   * @param by the peer that declared the failure
   * @param confirmedBy the quorum that confirmed the failure; empty unless this peer declared the
   *     failure
   */
  public record PeerFailed(PeerId peer, PeerId by, Set<PeerId> confirmedBy) implements What {
    public PeerFailed {
      confirmedBy = Collections.unmodifiableSet(new TreeSet<>(confirmedBy));
    }

    @Override
    public String text() {
      String quorum = confirmedBy.isEmpty() ? "" : ", confirmed by " + sorted(confirmedBy);
      return peer + " has failed, declared by " + by + quorum;
    }
  }

  /** This peer was suspected of having failed, and has refuted the suspicion. */
  public record SuspicionRefuted(PeerId by) implements What {
    @Override
    public String text() {
      return by + " suspected this peer, which has refuted it";
    }
  }

  /**
   * The earlier name of {@link FailureRefuted}.
   *
   * @deprecated use {@link FailureRefuted}
   */
  @Deprecated
  public interface Condemned {
    PeerId by();

    String text();
  }

  /** This peer was declared failed, because it was frozen or cut off for a while. */
  public record FailureRefuted(PeerId by) implements What, Condemned {
    @Override
    public String text() {
      return by + " has declared this peer failed";
    }
  }

  /** A peer was added to the registry, and counts for majorities from now on. */
  public record PeerRegistered(PeerId peer) implements What {
    @Override
    public String text() {
      return peer + " is registered";
    }
  }

  /** A peer was removed from the registry. */
  public record PeerLeft(PeerId peer) implements What {
    @Override
    public String text() {
      return peer + " has left the registry";
    }
  }

  /** This peer, which belongs to the majority, removes lost peers from the cluster. */
  public record PeersRemoved(Set<PeerId> peers) implements What {
    public PeersRemoved {
      peers = Collections.unmodifiableSet(new TreeSet<>(peers));
    }

    @Override
    public String text() {
      return "removing " + sorted(peers) + " from the cluster: this side has the majority";
    }
  }

  /** This peer has refused another peer, or a message from it. */
  public record PeerRefused(String why) implements What {
    @Override
    public String text() {
      return why;
    }
  }

  /**
   * The {@link PeerMode} of this peer has changed.
   *
   * @param why what the peer waits for or lacks; empty if it lacks nothing
   */
  public record ModeChanged(PeerMode mode, String why) implements What {
    @Override
    public String text() {
      return "this peer is " + mode.text() + (why.isEmpty() ? "" : ": " + why);
    }
  }

  /** A group has a new leader, or the same leader in a new term. */
  public record LeaderChanged(GroupId group, long term, PeerId leader) implements What {
    @Override
    public String text() {
      return leader + " leads " + group.describe() + " in term " + term;
    }
  }

  /** The process replaces its actor system. */
  public record SystemReplaced(String why) implements What {
    @Override
    public String text() {
      return "the actor system is replaced: " + why;
    }
  }

  private static String sorted(Set<PeerId> peers) {
    return String.join(", ", peers.stream().map(PeerId::value).sorted().toList());
  }
}
