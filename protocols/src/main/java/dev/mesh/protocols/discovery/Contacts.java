package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The peers to which this peer can send a {@link Hello}, and the last hello received from each.
 * Holds at most {@value #MAX} contacts. At that limit, a new contact replaces a silent contact that
 * is not protected (see {@link #add}). If there is no such contact, the new contact is dropped.
 */
final class Contacts {
  static final int MAX = 1024;

  private record LastHello(Hello hello, long atMillis) {}

  private final Contact self;
  private final List<String> seeds;
  private final List<String> members;
  private final long timeoutMillis;
  private final Map<PeerId, Contact> known = new TreeMap<>();

  /** The last message of each peer that was heard within the time-out. */
  private final Map<PeerId, LastHello> heard = new TreeMap<>();

  /** The runs of peers that were heard, and have fallen silent since. */
  private final Set<Contact> fallenSilent = new HashSet<>();

  private boolean hasSeenLag;

  Contacts(Contact self, DiscoverySettings settings) {
    this.self = self;
    this.seeds = settings.seeds().stream().filter(seed -> !seed.equals(self.address())).toList();
    this.members = settings.members();
    this.timeoutMillis = settings.contactTimeoutMillis();
  }

  /**
   * Adds or updates a contact.
   *
   * @param protectedPeers the peers whose contacts must not be dropped to make room for {@code
   *     contact}
   * @return whether the contact was added: it is new, or its peer has restarted
   */
  boolean add(Contact contact, Collection<PeerId> protectedPeers) {
    Contact before = known.get(contact.peer());
    boolean stale = before != null && before.incarnation() >= contact.incarnation();
    if (stale
        || contact.peer().equals(self.peer())
        || !makeRoomFor(contact.peer(), protectedPeers)) {
      return false;
    }
    known
        .values()
        .removeIf(other ->
            other.address().equals(contact.address())
                && other.incarnation() < contact.incarnation()
                && !protectedPeers.contains(other.peer()));
    known.put(contact.peer(), contact);
    return true;
  }

  private boolean makeRoomFor(PeerId peer, Collection<PeerId> protectedPeers) {
    if (known.containsKey(peer) || known.size() < MAX) {
      return true;
    }
    Optional<PeerId> dropped =
        known.keySet().stream()
            .filter(other -> !heard.containsKey(other) && !protectedPeers.contains(other))
            .findFirst();
    dropped.ifPresent(known::remove);
    return dropped.isPresent();
  }

  /**
   * Stores a contact's latest hello. Returns false if the sender is unknown or has restarted since
   * it sent the hello.
   */
  boolean receive(Hello hello, long nowMillis) {
    Contact latest = known.get(hello.sender().peer());
    if (latest == null || hello.sender().incarnation() < latest.incarnation()) {
      return false;
    }
    hasSeenLag |= fallenSilent.remove(hello.sender());
    heard.put(hello.sender().peer(), new LastHello(hello, nowMillis));
    return true;
  }

  /**
   * Forgets the messages of contacts that were silent for the time-out, but not their addresses.
   */
  void forgetSilent(long nowMillis) {
    for (LastHello last : List.copyOf(heard.values())) {
      if (nowMillis - last.atMillis() > timeoutMillis) {
        heard.remove(last.hello().sender().peer());
        fallenSilent.add(last.hello().sender());
      }
    }
    fallenSilent.removeIf(it -> !it.equals(known.get(it.peer())));
  }

  /** Returns whether a peer was ever silent for the time-out, and then heard without a restart. */
  boolean hasSeenLag() {
    return hasSeenLag;
  }

  /** Drops and returns the silent contacts, except those of {@code keptPeers}. */
  List<Contact> dropSilent(Set<PeerId> keptPeers) {
    List<Contact> dropped =
        known.values().stream()
            .filter(it -> !isHeard(it.peer()) && !keptPeers.contains(it.peer()))
            .toList();
    dropped.forEach(it -> known.remove(it.peer()));
    return dropped;
  }

  /** Returns the last message of each contact that was heard within the time-out. */
  List<Hello> latestHellos() {
    return heard.values().stream().map(LastHello::hello).toList();
  }

  boolean isHeard(PeerId peer) {
    return heard.containsKey(peer);
  }

  /** Returns whether a peer's last message has come at this time or later. */
  boolean isHeardSince(PeerId peer, long millis) {
    return isHeard(peer) && heard.get(peer).atMillis() >= millis;
  }

  /** Returns all addresses to greet, the seeds first, without this peer's own address. */
  List<String> addresses() {
    Set<String> addresses = new LinkedHashSet<>(seeds);
    addresses.addAll(members);
    addresses.addAll(knownAddresses());
    addresses.remove(self.address());
    return new ArrayList<>(addresses);
  }

  /** Returns the addresses at which other peers are known. */
  List<String> knownAddresses() {
    return known.values().stream()
        .map(Contact::address)
        .filter(address -> !address.equals(self.address()))
        .distinct()
        .toList();
  }

  /** Returns the seeds at which no peer is known. */
  List<String> vacantSeeds() {
    return seeds.stream().filter(seed -> peerAt(seed).isEmpty()).toList();
  }

  /** Returns the seeds and the addresses of {@code peers}, without this peer's own address. */
  List<String> seedsAnd(Collection<PeerId> peers) {
    Set<String> addresses = new LinkedHashSet<>(seeds);
    peers.stream().filter(known::containsKey).forEach(it -> addresses.add(known.get(it).address()));
    addresses.remove(self.address());
    return List.copyOf(addresses);
  }

  /** Returns the seeds from which no message has come within the time-out. */
  List<String> silentSeeds() {
    List<String> silent = new ArrayList<>(seeds);
    latestHellos().forEach(hello -> silent.remove(hello.sender().address()));
    return silent;
  }

  /** Returns whether a message has come from every address within the time-out. */
  boolean areAllHeard() {
    List<String> silent = addresses();
    latestHellos().forEach(hello -> silent.remove(hello.sender().address()));
    return silent.isEmpty();
  }

  List<Contact> known() {
    return List.copyOf(known.values());
  }

  Optional<PeerId> peerAt(String address) {
    return known.values().stream()
        .filter(contact -> contact.address().equals(address))
        .max(Comparator.comparingLong(Contact::incarnation))
        .map(Contact::peer);
  }
}
