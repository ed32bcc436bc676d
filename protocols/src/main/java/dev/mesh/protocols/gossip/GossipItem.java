package dev.mesh.protocols.gossip;

/**
 * An item that gossip spreads. If two items have the same name, the item with the newer stamp wins.
 */
public sealed interface GossipItem permits PeerFacts, AppEntry {
  /** Returns the item's name, which is unique within its {@link GossipTree}. */
  String name();

  Stamp stamp();

  /** Returns an upper estimate of the item's size on the wire, in bytes. */
  int weight();
}
