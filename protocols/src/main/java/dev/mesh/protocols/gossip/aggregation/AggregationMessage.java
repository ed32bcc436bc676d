package dev.mesh.protocols.gossip.aggregation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.GossipSettings;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The messages of {@link Aggregation}. Their size does not depend on the number of peers. */
public sealed interface AggregationMessage {
  /**
   * The largest plausible epoch number. Even with a new epoch every ten rounds, no mesh runs long
   * enough to reach this number.
   */
  long MAX_EPOCH = 1L << 40;

  /** The largest plausible weight or count in a share, because each peer contributes at most 1. */
  double MAX_SHARE = GossipSettings.MAX_PEERS;

  PeerId from();

  long epoch();

  /** Returns why no correct peer sends this message; empty if nothing is wrong with it. */
  default Optional<String> fault() {
    return epoch() < 0 || epoch() > MAX_EPOCH
        ? Optional.of("the epoch %d is impossible".formatted(epoch()))
        : Optional.empty();
  }

  /**
   * Gives the receiver a part of the sender's {@link Mass}. The sender repeats the share until the
   * {@link Ack} arrives; the receiver counts the share once.
   *
   * @param sequence identifies the share among those of the sender
   */
  record Share(PeerId from, long epoch, long sequence, Mass mass) implements AggregationMessage {
    @Override
    public Optional<String> fault() {
      return AggregationMessage.super.fault().or(mass::fault);
    }
  }

  /**
   * Acknowledges a {@link Share}: it has been counted, or it belongs to an epoch that is over.
   *
   * @param epoch the current epoch of the sender of this message
   */
  record Ack(PeerId from, long epoch, long sequence) implements AggregationMessage {}

  /**
   * A part of what all peers contributed at the start of an epoch. The masses of all peers and of
   * all messages in flight always add up to the total.
   *
   * @param weight a part of the reference weight, to which each root (see {@link Aggregation})
   *     contributes 1
   * @param roots the known roots
   * @param parts the parts of the values, by name
   */
  record Mass(double weight, Set<PeerId> roots, Map<String, Part> parts) {
    public Mass {
      roots = Set.copyOf(roots);
      parts = Map.copyOf(parts);
    }

    private Optional<String> fault() {
      if (parts.size() > Epoch.MAX_NAMES) {
        return Optional.of(
            "the message has %d values, more than %d".formatted(parts.size(), Epoch.MAX_NAMES));
      } else if (!isShare(weight)) {
        return Optional.of("the weight %s is impossible".formatted(weight));
      }
      return parts.entrySet().stream()
          .filter(it -> !it.getValue().isPossible())
          .map(it -> "'%s' has the impossible %s".formatted(it.getKey(), it.getValue()))
          .findFirst();
    }
  }

  /**
   * A part of one value.
   *
   * @param sum the part of the sum over all peers
   * @param count the part of the number of peers that contributed
   * @param min the lowest known contribution
   * @param max the highest known contribution
   */
  record Part(double sum, double count, double min, double max) {
    static Part of(double value) {
      return new Part(value, 1, value, value);
    }

    Part plus(Part other) {
      return new Part(
          sum + other.sum, count + other.count, Math.min(min, other.min), Math.max(max, other.max));
    }

    Part half() {
      return new Part(sum / 2, count / 2, min, max);
    }

    private boolean isPossible() {
      return isShare(count)
          && Double.isFinite(sum)
          && Double.isFinite(min)
          && min <= max
          && Double.isFinite(max);
    }
  }

  private static boolean isShare(double share) {
    return share >= 0 && share <= MAX_SHARE;
  }
}
