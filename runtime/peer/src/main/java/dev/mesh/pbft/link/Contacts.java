package dev.mesh.pbft.link;

import dev.mesh.pbft.link.TrustList.Participant;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The keys with which a participant keeps connections. Each pair of keys has its own connection, so
 * a participant that rotates its key has two connections with each replica.
 *
 * @param ownKeys this participant's keys, the oldest first
 * @param active the participants that connect with each other. A name may have several keys, and a
 *     key may have several addresses; the first entry with a key names the key's owner
 * @param former participants that may still connect, to learn that the list has changed
 * @param firstList the list in force, until the first change
 */
public record Contacts(
    PeerId self,
    List<SigningKey> ownKeys,
    List<Participant> active,
    List<Participant> former,
    Optional<TrustList> firstList) {

  /** The two ends of a connection. */
  record Ends(Bytes ownKey, PeerId other, Bytes otherKey) {}

  /** A connection that this participant opens. */
  record Dial(Ends ends, InetSocketAddress address) {}

  /** Returns the contacts of a participant whose list has never changed. */
  public static Contacts of(TrustList list, PeerId self, SigningKey key) {
    return new Contacts(
        self,
        List.of(key),
        List.copyOf(list.participants().values()),
        List.of(),
        Optional.of(list));
  }

  Optional<PeerId> ownerOf(Bytes key) {
    return ownerAmong(active, key).or(() -> ownerAmong(former, key));
  }

  private static Optional<PeerId> ownerAmong(List<Participant> participants, Bytes key) {
    return participants.stream()
        .filter(it -> it.key().equals(key))
        .map(Participant::name)
        .findFirst();
  }

  boolean allows(Ends ends) {
    return holds(ends.ownKey())
        && !ends.other().equals(self)
        && ownerOf(ends.otherKey()).equals(Optional.of(ends.other()));
  }

  private boolean holds(Bytes key) {
    return ownKeys.stream().anyMatch(it -> it.publicKey().equals(key));
  }

  private List<Participant> own() {
    return active.stream().filter(it -> it.name().equals(self) && holds(it.key())).toList();
  }

  List<InetSocketAddress> ownAddresses() {
    return own().stream().flatMap(it -> it.address().stream()).distinct().toList();
  }

  /** Returns the connections to open: a client dials all replicas, a replica the lower names. */
  Set<Dial> dials() {
    Set<Dial> dials = new HashSet<>();
    for (Participant own : own()) {
      for (Participant other : active) {
        Ends ends = new Ends(own.key(), other.name(), other.key());
        if (allows(ends) && (own.address().isEmpty() || other.name().compareTo(self) < 0)) {
          other.address().ifPresent(address -> dials.add(new Dial(ends, address)));
        }
      }
    }
    return dials;
  }
}
