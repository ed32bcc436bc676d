package dev.mesh.groups.admin;

/**
 * A member of the Pekko cluster, as this peer sees it.
 *
 * @param incarnation grows with each start of the peer
 * @param address {@code host:port} of the peer's remoting
 */
public record ClusterMember(long incarnation, String address, String zone, boolean reachable) {}
