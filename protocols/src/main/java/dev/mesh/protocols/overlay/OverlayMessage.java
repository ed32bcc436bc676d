package dev.mesh.protocols.overlay;

import java.util.List;
import java.util.Optional;

/**
 * The messages of {@link Overlay}. No message is sent again; later rounds make up for a lost one.
 */
public sealed interface OverlayMessage {
  Candidate from();

  /** Returns why no correct peer sends this message; empty if nothing is wrong with it. */
  Optional<String> fault();

  /**
   * The sender keeps the receiver as a neighbour, or wants it as one. A peer that is awake sends
   * this message to all its neighbours in each round. A receiver that agrees sends a {@code Link}
   * or {@link Rest} in its next rounds; any other receiver answers with {@link Unlink}.
   *
   * @param degree the number of the sender's neighbours
   */
  record Link(Candidate from, int degree) implements OverlayMessage {
    @Override
    public Optional<String> fault() {
      return degree < 0 || degree > OverlaySettings.MAX_NEIGHBOURS
          ? Optional.of("%d neighbours are impossible".formatted(degree))
          : Optional.empty();
    }
  }

  /**
   * A {@link Link} of a resting peer, which needs no answer if the receiver agrees. Peers before
   * release 0.7 cannot read it.
   */
  record Rest(Candidate from, int degree) implements OverlayMessage {
    Link asLink() {
      return new Link(from, degree);
    }

    @Override
    public Optional<String> fault() {
      return asLink().fault();
    }
  }

  /**
   * The sender does not accept the receiver as a neighbour, or no longer keeps it.
   *
   * @param instead other peers that the receiver can ask
   */
  record Unlink(Candidate from, List<Sighting> instead) implements OverlayMessage {
    public Unlink {
      instead = List.copyOf(instead);
    }

    @Override
    public Optional<String> fault() {
      return Sighting.fault(instead);
    }
  }

  /**
   * Tells the receiver about other peers.
   *
   * @param wantsAnswer whether the receiver answers with its own sightings
   */
  record Shuffle(Candidate from, boolean wantsAnswer, List<Sighting> sightings)
      implements OverlayMessage {
    public Shuffle {
      sightings = List.copyOf(sightings);
    }

    @Override
    public Optional<String> fault() {
      return Sighting.fault(sightings);
    }
  }

  /**
   * A peer, and how long ago some peer received a message from it.
   *
   * @param age in turns, which are rounds unless the peers rest
   */
  record Sighting(Candidate candidate, int age) {
    private static Optional<String> fault(List<Sighting> sightings) {
      if (sightings.size() > OverlaySettings.MAX_SIGHTINGS) {
        return Optional.of(
            "the message has %d sightings, more than %d"
                .formatted(sightings.size(), OverlaySettings.MAX_SIGHTINGS));
      }
      return sightings.stream()
          .filter(it -> it.age() < 0 || it.age() > OverlaySettings.MAX_AGE)
          .map(it -> "%s has the impossible age %d".formatted(it.candidate().peer(), it.age()))
          .findFirst();
    }
  }
}
