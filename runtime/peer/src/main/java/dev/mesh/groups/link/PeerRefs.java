package dev.mesh.groups.link;

import static org.apache.pekko.actor.ActorRef.noSender;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Contact;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Resolves the actors of other peers. They have fixed names below their peer's guardian, so a
 * peer's {@link Contact} is enough to reach all of them. Addresses are {@code host:port} of the
 * peer's remoting. Keeps one entry for each known peer. Thread-safe.
 *
 * <p><b>No message may go to an actor that has not started.</b> Pekko's remoting would remember
 * that the path leads nowhere, and after a minute drop every message to it, even if the actor has
 * started meanwhile (see {@code InboundActorRefCompression} in Artery). Two rules prevent this:
 *
 * <ul>
 *   <li>The path of a guardian contains the peer's incarnation. Other peers learn the incarnation
 *       from the peer's first hello (its discovery message), and by then every {@link PeerActor}
 *       has started.
 *   <li>A hello may go to an address where nothing runs yet. So it is sent by actor selection,
 *       which looks for the actor at each delivery.
 * </ul>
 */
public final class PeerRefs {
  private static final String GUARDIAN = "mesh-";

  /** A peer's address, and the references to its actors that are already resolved. */
  private record Known(Contact contact, Map<PeerActor, ActorRef<?>> actors) {}

  private final ExtendedActorSystem system;
  private final Map<PeerId, Known> peers = new ConcurrentHashMap<>();

  public PeerRefs(ActorSystem<?> system) {
    this.system = (ExtendedActorSystem) Adapter.toClassic(system);
  }

  /** Returns the name of a peer's guardian, below {@code /system}. */
  public static String guardian(long incarnation) {
    return GUARDIAN + incarnation;
  }

  /** Adds a peer, or replaces what was known of it. */
  public void learn(Contact contact) {
    peers.put(contact.peer(), new Known(contact, new ConcurrentHashMap<>()));
  }

  /** Removes a peer that has left, so that nothing is sent to its address any more. */
  public void forget(PeerId peer) {
    peers.remove(peer);
  }

  public Optional<String> address(PeerId peer) {
    return Optional.ofNullable(peers.get(peer)).map(known -> known.contact().address());
  }

  /** Returns the latest known incarnation of a peer; empty if the peer is unknown. */
  public OptionalLong incarnation(PeerId peer) {
    Known known = peers.get(peer);
    return known == null ? OptionalLong.empty() : OptionalLong.of(known.contact().incarnation());
  }

  /** Returns all known peers, including this one. */
  public Collection<Contact> contacts() {
    return peers.values().stream().map(Known::contact).toList();
  }

  /** Returns the peer that was last known to be at {@code address}. */
  public Optional<PeerId> peerAt(String address) {
    Contact latest = null;
    for (Known known : peers.values()) {
      Contact it = known.contact();
      if (it.address().equals(address)
          && (latest == null || it.incarnation() > latest.incarnation())) {
        latest = it;
      }
    }
    return Optional.ofNullable(latest).map(Contact::peer);
  }

  /** Returns an actor of a peer's latest known incarnation; empty if the peer is unknown. */
  @SuppressWarnings("unchecked") // the actor's name decides which messages it takes
  public <T> Optional<ActorRef<T>> at(PeerId peer, PeerActor actor) {
    return Optional.ofNullable(peers.get(peer))
        .map(known ->
            (ActorRef<T>) known.actors().computeIfAbsent(actor, it -> at(known.contact(), it)));
  }

  /** Returns an actor of the peer at {@code contact}, even if the peer was not added here. */
  public <T> ActorRef<T> at(Contact contact, PeerActor actor) {
    String guardian = guardian(contact.incarnation());
    ActorPath path = ActorPath.fromString(path(contact.address(), guardian, actor));
    return Adapter.toTyped(system.provider().resolveActorRef(path));
  }

  /** Sends a message to the discovery actor of the peer at {@code address}, if one runs there. */
  public void greet(String address, WireMessage greeting) {
    tellAt(address, PeerActor.DISCOVERY, greeting);
  }

  /** Sends a message to an actor of whichever peer runs at {@code address}. */
  public void tellAt(String address, PeerActor actor, WireMessage message) {
    system.actorSelection(path(address, GUARDIAN + "*", actor)).tell(message, noSender());
  }

  /** Sends a message to an actor of the peer in an actor system that may have another name. */
  public void tellAt(Address other, PeerActor actor, WireMessage message) {
    String path = "%s/system/%s*/%s".formatted(other, GUARDIAN, actor.path());
    system.actorSelection(path).tell(message, noSender());
  }

  private String path(String address, String guardian, PeerActor actor) {
    return "pekko://%s@%s/system/%s/%s".formatted(system.name(), address, guardian, actor.path());
  }
}
