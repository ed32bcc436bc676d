package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;

/**
 * The version of a {@link GossipItem} and its writer. The greater version is newer. If two writers
 * have used the same version, the writer with the greater id wins, so that all peers make the same
 * choice.
 */
public record Stamp(Version version, PeerId writer) implements Comparable<Stamp> {
  @Override
  public int compareTo(Stamp other) {
    int versions = version.compareTo(other.version);
    return versions != 0 ? versions : writer.compareTo(other.writer);
  }

  public boolean isNewerThan(Stamp other) {
    return compareTo(other) > 0;
  }
}
