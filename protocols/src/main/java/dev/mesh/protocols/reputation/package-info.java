/**
 * Rates other peers by what this peer has seen of them and by what others say. A peer with a bad
 * score is chosen less often as a neighbour, a gossip partner or a worker, but is never excluded.
 * Begin with {@link dev.mesh.protocols.reputation.Reputation}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.reputation;

import org.apiguardian.api.API;
