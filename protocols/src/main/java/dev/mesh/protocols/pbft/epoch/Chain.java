package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PublicKeys;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The epochs that a participant knows: the anchor, which its operator has named, and each proven
 * successor. A chain only grows, so retired keys cannot lead a participant back. Immutable.
 */
public final class Chain {
  private final List<Epoch> epochs;
  private final List<Link> links;

  private Chain(List<Epoch> epochs, List<Link> links) {
    this.epochs = epochs;
    this.links = links;
  }

  public static Chain from(Epoch anchor) {
    return new Chain(List.of(anchor), List.of());
  }

  /** Returns the longer chain; empty unless 2f + 1 current replicas have signed the link. */
  public Optional<Chain> extend(Link link, Limits limits, Function<Roster, PublicKeys> keys) {
    if (!link.follows(current(), limits, keys)) {
      return Optional.empty();
    }
    return Optional.of(
        new Chain(append(epochs, current().after(link.change())), append(links, link)));
  }

  private static <T> List<T> append(List<T> list, T last) {
    return Stream.concat(list.stream(), Stream.of(last)).toList();
  }

  public Epoch current() {
    return epochs.get(links.size());
  }

  public Optional<Epoch> previous() {
    return links.isEmpty() ? Optional.empty() : Optional.of(epochs.get(links.size() - 1));
  }

  /** Returns all epochs, from the anchor to the current one. */
  public List<Epoch> epochs() {
    return epochs;
  }

  public List<Link> links() {
    return links;
  }

  List<Epoch> before(Epoch epoch) {
    return epochs.stream().filter(it -> it.number() < epoch.number()).toList();
  }

  Optional<Link> linkAfter(long epoch) {
    return links.stream().filter(it -> it.change().epoch() - 1 == epoch).findAny();
  }

  /** Returns whether an entry has a key that was replaced or removed, or is another name's. */
  boolean reusesKey(Roster.Entry entry) {
    return !current().roster().has(entry.name(), entry.key())
        && epochs.stream()
            .flatMap(it -> it.roster().entries().stream())
            .anyMatch(it -> it.key().equals(entry.key()));
  }
}
