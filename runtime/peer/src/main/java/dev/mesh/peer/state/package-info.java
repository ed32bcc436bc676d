/**
 * Updates that the actors of one peer send each other, and a read-only view for all other code. An
 * actor publishes a {@link dev.mesh.peer.state.PeerUpdate}, and the actors that need it get a
 * message. HTTP, the command line and applications read {@link dev.mesh.peer.state.PeerState};
 * begin there. This package depends only on the protocols' types and on the package {@code events}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.state;

import org.apiguardian.api.API;
