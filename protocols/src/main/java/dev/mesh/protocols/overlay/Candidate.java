package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;

/**
 * A peer that may become a neighbour.
 *
 * @param incarnation grows with each start of the peer; data about a later incarnation replaces
 *     data about an earlier one
 * @param address {@code host:port} of the peer's Pekko remoting
 */
public record Candidate(PeerId peer, long incarnation, String address, String zone) {}
