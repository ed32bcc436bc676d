package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.GossipMessage.Bucket;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Recognises messages that no correct peer sends. Each method returns the fault, or empty if there
 * is none.
 */
final class GossipValidation {
  /** The largest credible incarnation or version counter. */
  static final long MAX_COUNT = 1L << 53;

  private GossipValidation() {}

  /**
   * Checks a message as a whole. For {@link GossipMessage.Updates}, checks only the size. The
   * caller checks each item separately, so that one faulty item does not hold up the others.
   */
  static Optional<String> fault(GossipMessage message) {
    return switch (message) {
      case GossipMessage.Branches it ->
          sizeFault(it.branches(), branch -> GossipMessage.Branch.WEIGHT);
      case GossipMessage.Buckets it ->
          sizeFault(it.buckets(), Bucket::weight).or(() -> fault(it.buckets()));
      case GossipMessage.Request it -> sizeFault(it.names(), GossipMessage.Request::weight);
      case GossipMessage.Updates it ->
          sizeFault(it.facts(), GossipItem::weight)
              .or(() -> sizeFault(it.entries(), GossipItem::weight));
      default -> Optional.empty();
    };
  }

  /**
   * Checks the total size. A message with just one part may exceed the limit, because a part cannot
   * be split.
   */
  private static <T> Optional<String> sizeFault(List<T> parts, ToIntFunction<? super T> weight) {
    long bytes = parts.stream().mapToLong(weight::applyAsInt).sum();
    return parts.size() > 1 && bytes > GossipSettings.MAX_MESSAGE_BYTES
        ? Optional.of(
            "the message has %d bytes, more than %d"
                .formatted(bytes, GossipSettings.MAX_MESSAGE_BYTES))
        : Optional.empty();
  }

  private static Optional<String> fault(List<Bucket> buckets) {
    return buckets.stream()
        .flatMap(bucket -> bucket.held().stream())
        .flatMap(digest -> versionFault(digest.name(), digest.stamp().version()).stream())
        .findFirst();
  }

  private static Optional<String> versionFault(String name, Version version) {
    boolean isCredible =
        version.incarnation() >= 0
            && version.incarnation() <= MAX_COUNT
            && version.counter() >= 0
            && version.counter() <= MAX_COUNT;
    return isCredible
        ? Optional.empty()
        : Optional.of("'%s' has the impossible %s".formatted(name, version));
  }

  /** Checks the facts about a peer. */
  static Optional<String> fault(PeerFacts facts) {
    Load load = facts.load();
    if (Math.min(Math.min(load.running(), load.queued()), load.slots()) < 0) {
      return Optional.of("the load of %s has a negative count".formatted(facts.peer()));
    }
    boolean hasFaultyOpinion =
        facts.opinions().entrySet().stream()
            .anyMatch(it -> it.getKey().equals(facts.peer()) || !isScore(it.getValue()));
    return hasFaultyOpinion
        ? Optional.of("%s rates itself, or gives a score outside 0 to 1".formatted(facts.peer()))
        : versionFault(facts.name(), facts.version());
  }

  private static boolean isScore(double score) {
    return score >= 0 && score <= 1;
  }

  /**
   * Checks an entry of an application. A timestamp too far in the future counts as a fault only if
   * the sender wrote the entry. Other peers may forward the entry in good faith, because their
   * clocks may be closer to the writer's.
   */
  static Optional<String> fault(AppEntry entry, PeerId from, EntryLimits limits, long nowMillis) {
    Version version = entry.stamp().version();
    if (version.incarnation() != 0) {
      return Optional.of("'%s' has the impossible %s".formatted(entry.key(), version));
    } else if (entry.stamp().writer().equals(from) && isFromFuture(entry, limits, nowMillis)) {
      return Optional.of(
          "'%s' was written %d ms in the future; set the clocks of both peers"
              .formatted(entry.key(), -entry.ageMillis(nowMillis)));
    }
    return versionFault(entry.key(), version)
        .or(() -> limits.sizeFault(entry.key(), entry.value()));
  }

  /** Returns whether the writer's clock is ahead by more than the allowed clock skew. */
  static boolean isFromFuture(AppEntry entry, EntryLimits limits, long nowMillis) {
    return entry.ageMillis(nowMillis) < -limits.tombstoneMillis();
  }
}
