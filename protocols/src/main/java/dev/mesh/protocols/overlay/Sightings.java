package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.OverlayMessage.Sighting;
import java.util.ArrayList;
import java.util.List;

/** Selects the sightings (recently seen peers) that one message passes on. */
final class Sightings {
  private Sightings() {}

  private record Placed(Sighting sighting, long distance) {}

  /**
   * Returns at most {@code count} sightings of peers other than the receiver. Half of them are the
   * nearest to the receiver on the ring, so that the receiver finds its ring neighbours. The others
   * are random.
   */
  static List<Sighting> select(
      List<Sighting> all, PeerId receiver, int count, RandomSource random) {
    long position = RingPosition.of(receiver);
    List<Placed> placed = new ArrayList<>(all.size());
    for (Sighting it : all) {
      PeerId peer = it.candidate().peer();
      if (!peer.equals(receiver)) {
        placed.add(new Placed(it, RingPosition.distance(position, RingPosition.of(peer))));
      }
    }
    placed.sort((a, b) -> Long.compareUnsigned(a.distance(), b.distance()));
    int nearest = Math.min(count / 2, placed.size());
    List<Placed> selected = new ArrayList<>(placed.subList(0, nearest));
    selected.addAll(random.sample(placed.subList(nearest, placed.size()), count - nearest));
    return selected.stream().map(Placed::sighting).toList();
  }
}
