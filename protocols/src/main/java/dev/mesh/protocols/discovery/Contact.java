package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;

/**
 * The address at which a peer can be reached.
 *
 * @param incarnation grows with each start of the peer; a contact with a higher incarnation
 *     replaces the earlier contact
 * @param address host:port
 */
public record Contact(PeerId peer, long incarnation, String address) {}
