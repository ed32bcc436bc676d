package dev.mesh.peer.protocols;

import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import java.time.Duration;

/**
 * The settings of the protocols' actors. {@code reference.conf} explains each value. A value is a
 * constant in its actor, and not a setting, if it must be the same at all peers or if nobody needs
 * to change it.
 *
 * @param manageCluster whether the mesh, and not the application, joins and leaves Pekko's cluster
 * @param readOnlyAfter how long a peer without a majority waits before it turns read-only
 * @param distrustBelow the reputation, 0 to 1, below which a peer is avoided as a neighbour and as
 *     a gossip partner
 */
public record ProtocolSettings(
    Discovery discovery,
    String zone,
    boolean manageCluster,
    Duration readOnlyAfter,
    HeartbeatSettings heartbeat,
    Duration gossipInterval,
    double distrustBelow) {

  /**
   * The settings with which a peer finds its mesh.
   *
   * @param meshName the name that all peers of the mesh are started with
   * @param expect how many peers create the mesh together; 0: this peer joins an existing mesh
   * @param contactTimeout how long a contact may be silent before it counts as unreachable
   */
  public record Discovery(String meshName, int expect, Duration contactTimeout) {}

  /**
   * Reads and checks the protocols' part of a section {@code mesh}.
   *
   * @throws com.typesafe.config.ConfigException if a value is out of bounds
   */
  public static ProtocolSettings of(CheckedConfig mesh) {
    return new ProtocolSettings(
        new Discovery(
            name(mesh, "name"),
            mesh.integer("expect", 0, 9),
            mesh.sub("discovery")
                .duration("contact-timeout", Duration.ofMillis(300), Duration.ofMinutes(5))),
        name(mesh, "zone"),
        mesh.config().getBoolean("manage-cluster"),
        mesh.sub("partition").duration("read-only-after", Duration.ZERO, Duration.ofMinutes(5)),
        heartbeat(mesh.sub("heartbeat")),
        mesh.sub("gossip").duration("interval", Duration.ofMillis(200), Duration.ofMinutes(1)),
        mesh.sub("reputation").fraction("distrust-below"));
  }

  /** Reads a user-chosen name, such as the name of a zone. */
  public static String name(CheckedConfig mesh, String key) {
    return mesh.text(key, "[A-Za-z0-9._-]{1,40}", "1 to 40 letters, digits, '.', '_' or '-'");
  }

  private static HeartbeatSettings heartbeat(CheckedConfig heartbeat) {
    Duration interval =
        heartbeat.duration("interval", Duration.ofMillis(50), Duration.ofMinutes(1));
    Duration timeout =
        heartbeat.duration("timeout", Duration.ofMillis(100), Duration.ofMinutes(10));
    if (timeout.compareTo(interval) <= 0) {
      throw heartbeat.refusal(
          "timeout", timeout, "give more than mesh.heartbeat.interval, " + interval);
    }
    return new HeartbeatSettings(interval, timeout);
  }
}
