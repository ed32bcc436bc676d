package dev.mesh.protocols.leaders;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The facts that, besides the hash ring, decide which peer leads a group. Part of the directory
 * from feature level 2 on. Immutable.
 *
 * @param preferredZone the zone in which an operator wants the leaders
 * @param pins the transfers by hand
 * @param avoided the peers that the {@link WeakPeerDetector} has found
 */
public record LeaderPolicy(
    Optional<String> preferredZone,
    SortedMap<GroupId, Pin> pins,
    SortedMap<PeerId, Weakness> avoided) {
  public static final LeaderPolicy NONE =
      new LeaderPolicy(Optional.empty(), new TreeMap<>(), new TreeMap<>());

  /**
   * An operator's choice of a group's leader. The choice overrides what the operator could know at
   * the time. A later drain or weakness of the peer suspends the pin.
   *
   * @param despiteDrain whether the peer has been drained ever since the choice
   * @param despiteWeakness whether the peer has been avoided ever since the choice
   */
  public record Pin(PeerId peer, boolean despiteDrain, boolean despiteWeakness) {}

  public LeaderPolicy {
    pins = Collections.unmodifiableSortedMap(new TreeMap<>(pins));
    avoided = Collections.unmodifiableSortedMap(new TreeMap<>(avoided));
  }

  public LeaderPolicy withPreferredZone(Optional<String> zone) {
    return new LeaderPolicy(zone, pins, avoided);
  }

  /** Pins a group to a peer, or, without a peer, removes the group's pin. */
  public LeaderPolicy withPin(GroupId group, Optional<PeerId> peer, Predicate<PeerId> isDrained) {
    SortedMap<GroupId, Pin> next = new TreeMap<>(pins);
    next.remove(group);
    peer.ifPresent(it -> next.put(group, new Pin(it, isDrained.test(it), avoided.containsKey(it))));
    return new LeaderPolicy(preferredZone, next, avoided);
  }

  /** Avoids a peer, or, without a weakness, trusts the peer again. */
  public LeaderPolicy withWeakness(PeerId peer, Optional<Weakness> weakness) {
    SortedMap<PeerId, Weakness> next = new TreeMap<>(avoided);
    next.remove(peer);
    weakness.ifPresent(it -> next.put(peer, it));
    return new LeaderPolicy(preferredZone, pins, next);
  }

  /** Drops the entries of peers that have left, and the exceptions of pins that need none. */
  public LeaderPolicy withPeers(Set<PeerId> registered, Predicate<PeerId> isDrained) {
    SortedMap<PeerId, Weakness> weak = new TreeMap<>(avoided);
    weak.keySet().retainAll(registered);
    SortedMap<GroupId, Pin> kept = new TreeMap<>(pins);
    kept.values().removeIf(pin -> !registered.contains(pin.peer()));
    kept.replaceAll((group, pin) ->
        new Pin(
            pin.peer(),
            pin.despiteDrain() && isDrained.test(pin.peer()),
            pin.despiteWeakness() && weak.containsKey(pin.peer())));
    return new LeaderPolicy(preferredZone, kept, weak);
  }

  /** Returns the peer to which a group is pinned, even if the pin is suspended. */
  public Optional<PeerId> pinned(GroupId group) {
    return Optional.ofNullable(pins.get(group)).map(Pin::peer);
  }

  /** Returns whether a pin yields, because its peer was drained or became weak later. */
  public boolean isSuspended(Pin pin, Predicate<PeerId> isDrained) {
    return (isDrained.test(pin.peer()) && !pin.despiteDrain())
        || (avoided.containsKey(pin.peer()) && !pin.despiteWeakness());
  }

  public void writeTo(BinaryWriter out) {
    out.text(preferredZone.orElse("")).i32(pins.size());
    pins.forEach((group, pin) ->
        out.i32(group.value())
            .text(pin.peer().value())
            .u8(pin.despiteDrain() ? 1 : 0)
            .u8(pin.despiteWeakness() ? 1 : 0));
    out.i32(avoided.size());
    avoided.forEach((peer, weakness) -> weakness.writeTo(out.text(peer.value())));
  }

  public static LeaderPolicy readFrom(BinaryReader in) {
    Optional<String> zone = Optional.of(in.text()).filter(it -> !it.isEmpty());
    SortedMap<GroupId, Pin> pins = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      pins.put(new GroupId(in.i32()), new Pin(new PeerId(in.text()), in.flag(), in.flag()));
    }
    SortedMap<PeerId, Weakness> avoided = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      avoided.put(new PeerId(in.text()), Weakness.readFrom(in));
    }
    return new LeaderPolicy(zone, pins, avoided);
  }
}
